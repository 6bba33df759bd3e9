import { hash } from 'node:crypto';
import { readdirSync } from 'node:fs';
import type { VerbArgs } from '../../../src/core/verbs/index.ts';
import { packVolumePath, unpackVolumeArchive } from '../disks/archive.ts';
import { refuse, visibleBytes } from './answer.ts';
import type { ProgramCall } from './call.ts';
import { mustOpenEntry, simulatedOwnerOf } from './file-versions.ts';
import { countAgentCommand } from './guest-agent.ts';
import { placeOfPath, requireSnapshot } from './paths.ts';
import { prepareRestore, probeRestore } from './restore.ts';
import { countWriteInVm } from './vm-files.ts';

/** file.pack and file.unpack carry a file or folder from another node or a backup, as a tar archive. */

async function filePack(args: VerbArgs<'file.pack'>, call: ProgramCall) {
  const place = placeOfPath(args, call);
  if (place.bind !== undefined || place.relative === '') refuse('refused', 'it is a whole volume, or in a bind mount');
  // A replica does not change while it is read.
  if (args.from !== 'live' || place.config) requireSnapshot(place, args.from, args.guid);
  const { root, relative } = mustOpenEntry(place, args.from, 'nothing was packed');
  const archive = await packVolumePath(root, relative, (path) => simulatedOwnerOf(root, path));
  const facts = { vmid: args.vmid, path: visibleBytes(place.path, 4000), from: args.from };
  if (args.bytes === undefined) return { ...facts, bytes: archive.length, sha256: hash('sha256', archive), sockets: 0 };
  call.after.archive = archive;
  return { ...facts, bytes: args.bytes };
}

async function fileUnpack(args: VerbArgs<'file.unpack'>, call: ProgramCall) {
  const place = placeOfPath(args, call);
  if (place.bind !== undefined) refuse('refused', 'it is in a bind mount, which no replica or backup holds');
  const { done, name, putInPlace } = prepareRestore(args, place, args.bytes, call);
  if (done) return done;
  call.beginChange();
  const archive = (call.archive ?? Buffer.alloc(0)).subarray(0, args.bytes);
  if (archive.length < args.bytes)
    refuse('refused', `only ${archive.length} of ${args.bytes} bytes of the archive arrived`);
  if (hash('sha256', archive) !== args.sha256) refuse('changed', 'the archive that arrived is not the approved one');
  const source = place.disk.scratch();
  await unpackVolumeArchive(archive, source).catch((error: unknown) => refuse('refused', String(error)));
  if (readdirSync(source, 'latin1').join('/') !== name) refuse('refused', 'the archive contains something else');
  if (call.vm) countWriteInVm(call.vm, place);
  const answer = putInPlace(source, name);
  if (call.vm) countAgentCommand(call.vm);
  return answer;
}

export const archiveVerbs = {
  'file.pack': { run: filePack },
  'file.unpack': { run: fileUnpack, probe: probeRestore },
};
