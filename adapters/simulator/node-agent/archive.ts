import { createHash } from 'node:crypto';
import { mkdirSync, readdirSync, rmdirSync } from 'node:fs';
import { packVolumePath, unpackVolumeArchive } from '../disks/archive.ts';
import { copyTree, hostPath } from '../disks/tree.ts';
import { badInput, fault, oneLine, utf8Bytes, visibleBytes } from './answer.ts';
import { type AgentCall, type AgentVerbs, defineVerb } from './call.ts';
import * as field from './fields.ts';
import { mustOpenEntry, simulatedOwnerOf } from './file-versions.ts';
import { mustNotBeLocked } from './guest.ts';
import { countAgentCommand } from './guest-agent.ts';
import { configOfPlace, type PathArgs, type PathPlace, placeOfPath, requireSnapshot, versionRoot } from './paths.ts';
import {
  type FileRestoreArgs,
  finishRestore,
  mustFit,
  prepareFileRestore,
  restoreAnswer,
  restorePathsOf,
  restoreRecordOf,
  restoreState,
  withAccess,
} from './restore.ts';
import { mustBeWritable } from './shared-data.ts';
import { countWriteInVm } from './vm-files.ts';

/** file.pack and file.unpack carry a file or folder from another node or a backup, as a tar archive. */

const ARCHIVE_LIMIT = 1_073_741_824;

interface PackArgs extends PathArgs {
  readonly from: string;
  readonly guid?: string;
  readonly bytes?: number;
}

function mustBeVolume({ bind, path }: PathPlace, what: string): void {
  if (bind === undefined) return;
  const why = `${visibleBytes(path, 300)} is in a bind mount, which no replica or backup holds`;
  fault('refused', what, why, 'restore it from a snapshot of its data set');
}

async function filePack(args: PackArgs, call: AgentCall) {
  const what = 'nothing was packed';
  const place = placeOfPath(args, call);
  mustBeVolume(place, what);
  if (args.from !== 'live') requireSnapshot(place, args.from, args.guid);
  else if (place.config) badInput('from is live: it may change while it is read');
  const entry = mustOpenEntry(place, versionRoot(place, args.from), args.from, place.relative, what);
  if (place.relative === '')
    fault('refused', what, 'a whole volume is not restored by its files', 'name a file or a folder');
  const archive = await packVolumePath(entry.root, entry.relative, (relative) =>
    simulatedOwnerOf(entry.root, relative),
  );
  const facts = { vmid: args.vmid, path: visibleBytes(place.path, 4000), from: args.from };
  if (args.bytes === undefined)
    return { ...facts, bytes: archive.length, sha256: createHash('sha256').update(archive).digest('hex'), sockets: 0 };
  call.after.archive = archive;
  return { ...facts, bytes: args.bytes };
}

interface UnpackArgs extends Omit<FileRestoreArgs, 'guid'> {
  readonly bytes: number;
  readonly sha256: string;
}

async function fileUnpack(args: UnpackArgs, call: AgentCall) {
  const what = 'nothing was restored';
  const place = placeOfPath(args, call);
  const names = restorePathsOf(place, args);
  mustNotBeLocked(configOfPlace(place), what, `CT ${args.vmid}`);
  mustBeVolume(place, what);
  mustBeWritable(place, what, call);
  const restorePlan = prepareFileRestore(args, place, names, call, what);
  if (restorePlan.done) return restorePlan.done;
  mustFit(place, args.bytes, what, call);
  const files = withAccess(place, 'live', call, 'sandbox');
  const folder = files.live + names.temporary;
  const source = place.disk.scratch();
  if (!call.would) await unpackArchive(args, source, names.name, call, what);
  if (call.vm && !call.would) countWriteInVm(call.vm, place);
  files.does(['mkdir', '-m', '700', '--', folder], () => mkdirSync(hostPath(files.root, names.temporary), 0o700));
  files.does(['tar', '--extract', '--directory', folder], () =>
    copyTree(source, names.name, files.root, `${names.temporary}/${names.name}`),
  );
  if (restorePlan.keep) files.moves(names.target, names.kept);
  files.moves(`${names.temporary}/${names.name}`, restorePlan.destination);
  files.does(['rmdir', '--', folder], () => rmdirSync(hostPath(files.root, names.temporary)));
  if (call.would) return undefined;
  finishRestore(args, place, names, restorePlan, call);
  if (call.vm) countAgentCommand(call.vm, 'sh');
  return restoreAnswer(args, place, names, restorePlan, true, call);
}

/**
 * Unpacks the archive into a scratch folder. The call ends if it is not the approved archive.
 */
async function unpackArchive(
  args: UnpackArgs,
  folder: string,
  name: string,
  call: AgentCall,
  what: string,
): Promise<void> {
  const archive = (call.archive ?? Buffer.alloc(0)).subarray(0, args.bytes);
  if (archive.length < args.bytes)
    fault(
      'refused',
      what,
      `only ${archive.length} of ${args.bytes} bytes of the archive arrived`,
      'try again; nothing was changed',
    );
  const sum = createHash('sha256').update(archive).digest('hex');
  if (sum !== args.sha256)
    fault(
      'changed',
      what,
      `the archive that arrived is not the approved one (SHA-256 ${sum})`,
      'plan it again; nothing was changed',
    );
  await unpackVolumeArchive(archive, folder).catch((error: unknown) =>
    fault(
      'refused',
      what,
      `it could not be copied: ${oneLine(utf8Bytes(String(error)))}`,
      'check it inside the container',
    ),
  );
  const topNames = readdirSync(folder, 'latin1');
  if (topNames.length !== 1 || topNames[0] !== name)
    fault(
      'refused',
      what,
      `the archive contains something else than ${visibleBytes(name, 300)}`,
      'restore it by hand; nothing was changed',
    );
}

const aLength: field.FieldCheck<number> = (name, value) => {
  if (typeof value !== 'number') return badInput(`${name} is not a number`);
  if (!/^[1-9][0-9]{0,15}$/.test(String(value))) return badInput(`${name} is not a length`);
  if (value > ARCHIVE_LIMIT) return badInput(`${name} is more than ${ARCHIVE_LIMIT}`);
  return value;
};
const sha256 = field.aText(/^([0-9a-f]{64})$/, 'a SHA-256 (64 hex digits)');
const path = { path: field.aPath, pathBase64: field.aPath64 };

export const archiveVerbs = {
  'file.pack': defineVerb({
    needs: { vmid: field.aVmid, from: field.aVersion },
    may: { ...path, volume: field.aVolume, guid: field.aGuid, bytes: aLength },
    run: filePack,
  }),
  'file.unpack': defineVerb({
    needs: {
      vmid: field.aVmid,
      run: field.anId,
      from: field.aVersion,
      overwrite: field.aFlag,
      stamp: field.aStamp,
      bytes: aLength,
      sha256,
    },
    may: path,
    archive: true,
    run: fileUnpack,
    probe: (args, call) => {
      if (call.vm && !restoreRecordOf(args, call))
        return { state: 'absent', evidence: 'this node has moved no file for this run' };
      const place = placeOfPath(args, call);
      return restoreState(args, place, restorePathsOf(place, args), call);
    },
  }),
} satisfies Partial<AgentVerbs>;
