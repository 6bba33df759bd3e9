import { createHash } from 'node:crypto';
import { mkdirSync, readdirSync, rmdirSync } from 'node:fs';
import { packed, unpack } from '../disks/archive.ts';
import { copyTree, hostPath } from '../disks/tree.ts';
import { badInput, bytesOf, fault, oneLine, visible } from './answer.ts';
import { type AgentCall, type Verbs, verb } from './call.ts';
import * as field from './fields.ts';
import { mustFind, ownerOf } from './file-versions.ts';
import { mustNotBeLocked } from './guest.ts';
import { configOfPlace, neededSnapshot, type Place, placeOf, versionRoot, type Where } from './paths.ts';
import { hold, mustFit, namesOf, type Restore, recorded, restoreState, roomFor, toldOf } from './restore.ts';
import { mustBeWritable } from './sharers.ts';

/** file.pack and file.unpack carry a file or folder from another node or a backup, as a tar archive. */

const ARCHIVE_LIMIT = 1_073_741_824;

interface PackArgs extends Where {
  readonly from: string;
  readonly guid?: string;
  readonly bytes?: number;
}

function mustBeVolume({ bind, path }: Place, what: string): void {
  if (bind === undefined) return;
  const why = `${visible(path, 300)} is in a bind mount, which no replica or backup holds`;
  fault('refused', what, why, 'restore it from a snapshot of its data set');
}

async function filePack(args: PackArgs, call: AgentCall): Promise<object> {
  const what = 'nothing was packed';
  const place = placeOf(args, call);
  mustBeVolume(place, what);
  if (args.from !== 'live') neededSnapshot(place, args.from, args.guid);
  else if (place.config) badInput('from is live: it may change while it is read');
  const entry = mustFind(place, versionRoot(place, args.from), args.from, place.relative, what);
  if (place.relative === '')
    fault('refused', what, 'a whole volume is not restored by its files', 'name a file or a folder');
  const archive = await packed(entry.root, entry.relative, (relative) => ownerOf(entry.root, relative));
  const facts = { vmid: args.vmid, path: visible(place.path, 4000), from: args.from };
  if (args.bytes === undefined)
    return { ...facts, bytes: archive.length, sha256: createHash('sha256').update(archive).digest('hex'), sockets: 0 };
  call.after.archive = archive;
  return { ...facts, bytes: args.bytes };
}

interface UnpackArgs extends Omit<Restore, 'guid'> {
  readonly bytes: number;
  readonly sha256: string;
}

async function fileUnpack(args: UnpackArgs, call: AgentCall): Promise<object> {
  const what = 'nothing was restored';
  const place = placeOf(args, call);
  const names = namesOf(place, args);
  mustNotBeLocked(configOfPlace(place), what, `CT ${args.vmid}`);
  mustBeVolume(place, what);
  mustBeWritable(place, what, call);
  const restorePlan = roomFor(args, place, names, call, what);
  if (restorePlan.done) return restorePlan.done;
  mustFit(place, args.bytes, what, call);
  const files = hold(place, 'live', call, 'sandbox');
  const folder = files.live + names.temporary;
  const source = place.disk.scratch();
  if (!call.would) await unpackArchive(args, source, names.name, call, what);
  files.does(['mkdir', '-m', '700', '--', folder], () => mkdirSync(hostPath(files.root, names.temporary), 0o700));
  files.does(['tar', '--extract', '--directory', folder], () =>
    copyTree(source, names.name, files.root, `${names.temporary}/${names.name}`),
  );
  if (restorePlan.keep) files.moves(names.target, names.kept);
  files.moves(`${names.temporary}/${names.name}`, restorePlan.destination);
  files.does(['rmdir', '--', folder], () => rmdirSync(hostPath(files.root, names.temporary)));
  if (call.would) return {};
  recorded(args, place, names, restorePlan, call);
  return toldOf(args, place, names, restorePlan, true, call);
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
  await unpack(archive, folder).catch((error: unknown) =>
    fault(
      'refused',
      what,
      `it could not be copied: ${oneLine(bytesOf(String(error)))}`,
      'check it inside the container',
    ),
  );
  const topNames = readdirSync(folder, 'latin1');
  if (topNames.length !== 1 || topNames[0] !== name)
    fault(
      'refused',
      what,
      `the archive contains something else than ${visible(name, 300)}`,
      'restore it by hand; nothing was changed',
    );
}

const aLength: field.Check<number> = (name, value) => {
  if (typeof value !== 'number') return badInput(`${name} is not a number`);
  if (!/^[1-9][0-9]{0,15}$/.test(String(value))) return badInput(`${name} is not a length`);
  if (value > ARCHIVE_LIMIT) return badInput(`${name} is more than ${ARCHIVE_LIMIT}`);
  return value;
};
const sha256 = field.text(/^([0-9a-f]{64})$/, 'a SHA-256 (64 hex digits)');
const path = { path: field.path, pathBase64: field.path64 };

export const archiveVerbs: Verbs = {
  'file.pack': verb({
    needs: { vmid: field.vmid, from: field.version },
    may: { ...path, volume: field.volume, guid: field.guid, bytes: aLength },
    run: filePack,
  }),
  'file.unpack': verb({
    needs: {
      vmid: field.vmid,
      run: field.id,
      from: field.version,
      overwrite: field.flag,
      stamp: field.stamp,
      bytes: aLength,
      sha256,
    },
    may: path,
    changes: true,
    archive: true,
    run: fileUnpack,
    probe: (args, call) => {
      const place = placeOf(args, call);
      return restoreState(args, place, namesOf(place, args), call);
    },
  }),
};
