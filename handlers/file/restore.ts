import { defineCommand, type PlanBody, type PlanContext } from '../../src/core/command.ts';
import { fail } from '../../src/core/failure.ts';
import type { FilePath, FileVersion } from '../../src/core/nodes.ts';
import type { NodeCall, Plan, Risk } from '../../src/core/plan.ts';
import { nodeStep, nodeUndo } from '../../src/core/pve/node-operations.ts';
import { guestLabel } from '../../src/core/pve/operations.ts';
import type { RunRecord } from '../../src/core/request.ts';
import { count, dateTime, fileSize, span } from '../../src/core/text/format.ts';
import { guestTarget, previewCard, resultCard } from '../parts/cards.ts';
import { reachable } from '../parts/checks.ts';
import { refusedAs } from '../parts/guests.ts';
import { ct, from, optional, overwrite, path } from '../parts/options.ts';
import { asked, shownPath, split, typedPath } from '../parts/paths.ts';
import { seeBackups } from '../parts/privileges.ts';
import { prodTag } from '../parts/risks.ts';
import { holdsSecrets, mindingBindMounts } from './parts/bind-mounts.ts';
import { copyMayBeLoaded, whyCopyStaysOpen } from './parts/copy-beside.ts';
import { containerOf } from './parts/find-versions.ts';
import { lookByHand, type Restorable, type RestoreIntent, restorable, restoredNames } from './parts/restorable.ts';

interface Wanted {
  readonly vmid: string;
  readonly path: FilePath;
  readonly from: string;
  readonly overwrite?: boolean;
}

export const fileRestore = defineCommand({
  name: 'file restore',
  summary: 'Restore a file or folder from a snapshot, replica or backup, beside the current one or in its place',
  examples: [
    'file restore vmid:103 path:/etc/nginx/nginx.conf from:autodaily261114020001',
    'file restore vmid:103 path:/etc/nginx from:before-upgrade overwrite:yes',
    'file restore vmid:103 path:/etc/nginx/nginx.conf from:pbs:2026-11-12T01:00:01Z',
  ],
  options: { vmid: ct, path, from, overwrite: optional(overwrite) },
  positional: ['vmid', 'path', 'from'],
  action: 'file.restore',
  privileges: seeBackups,
  risk: 'routine',
  version: 1,
  plan,
  preview: (plan) =>
    previewCard(plan, [
      whereTo(plan.intent),
      ...inBindMount(plan.intent),
      `${plan.intent.keeps}.`,
      ...rootOnly(plan.intent),
      ...(plan.intent.replaces ? [RESTART] : []),
      `Nothing is deleted. For 24 h, {root}file undo undoes it, while the container stays on ${plan.intent.node}.`,
    ]),
  result: (plan, run) =>
    resultCard(`Restored: ${plan.intent.path} in ${plan.intent.guest}, from ${plan.intent.from}`, run, [
      ...resultLines(plan, run),
      ...copyMayBeLoaded(plan),
      ...(plan.intent.replaces ? [RESTART] : []),
    ]),
});

const RESTART = 'A service that uses the old one needs a restart to see the restored one.';

/** The node agent copies for at most half an hour and puts it in place after. */
const SECONDS = 2400;

async function plan(wanted: Wanted, context: PlanContext): Promise<PlanBody<RestoreIntent>> {
  const { reader, nodes } = context;
  const shown = shownPath(wanted.path);
  const what = `${shown} was not restored`;
  const guest = await containerOf(wanted.vmid, what, context);
  const label = guestLabel(guest);
  await reachable(guest, context, what);
  const found = await mindingBindMounts({ guest, path: wanted.path, from: wanted.from, what }, context, () =>
    restorable(guest, wanted.path, wanted.from, what, context),
  );
  const { version, live, archive } = found;
  // Where nothing is, nothing can be in the way: a deleted file comes back under its own name.
  const inPlace = wanted.overwrite ?? live === undefined;
  const replaces = inPlace && live !== undefined;
  if (replaces && version.identity === live.identity && version.type === 'file')
    fail('conflict', {
      what,
      why: `${shown} has not changed since ${version.from}`,
      next: 'choose another version: {root}file versions',
    });
  const here = { cluster: reader.name, node: guest.node };
  const call: NodeCall = { ...here, ...callOf(found, guest.vmid, wanted.path, inPlace) };
  const detail = await reader.guestDetail(guest);
  await refusedAs(what, () => nodes.dryRun(call), live ? undefined : folderGone(wanted.path));
  const aside = inPlace ? live : { type: version.type };
  const closed = aside !== undefined && (await whyCopyStaysOpen(aside, guest.node, nodes)) === undefined;
  const undo: NodeCall = { ...here, verb: 'file.undo', args: { vmid: guest.vmid, run: '{run}' } };
  return {
    refusal: what,
    target: guestTarget(guest, { identity: detail.mac, protected: detail.protection }),
    title: `Restore ${shown} of ${label} from ${version.from}`,
    intent: {
      guest: label,
      node: guest.node,
      path: shown,
      from: version.from,
      ...(archive ? {} : { guid: version.guid }),
      ...(found.bind ? { onNode: found.bind.path } : {}),
      keeps: keepsOf(found, closed && !inPlace),
      type: version.type,
      inPlace,
      replaces,
      rootOnly: closed,
      ...(closed && !inPlace ? { owner: takenFrom(version) } : {}),
    },
    guards: [
      archive
        ? { code: `archive:${archive.sha256}`, says: `${version.from} holds the same as when it was read` }
        : {
            code: `snapshot:${version.from}@${version.guid}`,
            says: `snapshot ${version.from} is the one that was seen`,
          },
      replaces || !inPlace
        ? { code: 'target-as-seen', says: `${shown} is as it was seen: ${live ? 'there' : 'not there'}` }
        : { code: 'target-free', says: `there is no ${shown} now` },
    ],
    observations: observed(found, guest.status, context),
    risks: risksOf(holdsSecrets(wanted.path, found), replaces, shown, prodTag(guest)),
    steps: [
      nodeStep(call, {
        name: 'restore',
        says: `Restoring ${shown} in ${label}`,
        byHand: lookByHand(guest, wanted.path, '{run}'),
        undo: [nodeUndo(undo, `Moving the restored ${shown} aside`)],
      }),
    ],
    reserves: [],
    locks: [`guest/${reader.name}/${guest.vmid}`],
  };
}

/** Verb and arguments for the container's node. */
function callOf(
  { version, archive }: Restorable,
  vmid: number,
  path: FilePath,
  overwrite: boolean,
): Omit<NodeCall, 'cluster' | 'node'> {
  return {
    verb: archive ? 'file.unpack' : 'file.restore',
    args: {
      vmid,
      run: '{run}',
      ...asked(path),
      from: version.from,
      ...(archive ? { bytes: archive.bytes, sha256: archive.sha256 } : { guid: version.guid }),
      overwrite,
      stamp: '{stamp}',
    },
    ...(archive ? { archive: archive.source } : {}),
    seconds: SECONDS,
  };
}

/** Its folder may be gone with it. */
function folderGone(path: FilePath): string | undefined {
  const above = split(path);
  return above && `if its folder is gone too, restore that: path:${typedPath(above.folder)}`;
}

/** A single file that is closed to others has nothing left of its owner and mode. */
function keepsOf({ version, archive }: Restorable, closed: boolean): string {
  if (closed && version.type === 'file') return 'Its content and time are restored';
  return archive?.keeps ?? 'Owner, mode, times, ACLs and links are restored too';
}

function rootOnly({ inPlace, owner, rootOnly: closed }: RestoreIntent): readonly string[] {
  if (!closed) return [];
  if (inPlace) return ['Only root can read the one that is kept. An undo gives it its owner and mode back.'];
  return [`Only root can read the copy. Before it is used, give it ${owner ?? 'its owner and mode'}.`];
}

const inBindMount = ({ node, onNode }: RestoreIntent): readonly string[] =>
  onNode === undefined ? [] : [`It is in a bind mount: this changes ${onNode} of ${node} itself.`];

function whereTo({ path, inPlace, replaces }: RestoreIntent): string {
  if (!inPlace) return `The current one stays. The restored one is put beside it: ${path}.restored-<time of approval>`;
  if (!replaces) return `Puts it back in its place: there is no ${path} now.`;
  return `The current one is kept as ${path}.before-restore-<time of approval>`;
}

function risksOf(isSecret: boolean, replaces: boolean, shown: string, prod: readonly Risk[]): readonly Risk[] {
  return [
    ...(replaces ? [{ code: 'overwrites', says: `REPLACES the current ${shown}.` }, ...prod] : []),
    ...(isSecret
      ? [
          {
            code: 'protected-data',
            says: 'It holds passwords or keys: old ones work again, newer ones may stop working.',
          },
        ]
      : []),
  ];
}

function observed(
  { version, live, weight, archive }: Restorable,
  status: string,
  { clock, zone }: PlanContext,
): Plan['observations'] {
  const taken = version.taken;
  return [
    {
      label: 'Version',
      value:
        version.class === 'live'
          ? `as it is on ${version.from.split(':')[0]!}, changed ${dateTime(version.mtime * 1000, zone)}`
          : `${dateTime(taken * 1000, zone)}, ${span(clock.now() / 1000 - taken)} old`,
    },
    { label: 'Type', value: describe(version, weight) },
    { label: 'Owner', value: ownerText(version) },
    {
      label: 'Current one',
      value: live ? `${describe(live)}, changed ${dateTime(live.mtime * 1000, zone)}` : 'none',
    },
    ...(archive ? [{ label: 'Comes from', value: archive.way }] : []),
    {
      label: 'Container',
      value:
        status === 'running' && !archive
          ? status
          : `${status}: ${archive ? 'unpacked' : 'copied'} on its node, in a sandbox`,
    },
  ];
}

const ownerText = ({ uid, gid, mode }: FileVersion): string => `uid ${uid}, gid ${gid}, mode ${mode}`;

/** What a copy loses by being left to root alone. */
const takenFrom = (version: FileVersion): string =>
  version.uid === 0 && version.gid === 0 ? `mode ${version.mode}` : ownerText(version);

function describe({ type, size }: Pick<FileVersion, 'type' | 'size'>, weight?: Restorable['weight']): string {
  if (type !== 'directory') return type === 'file' ? `file, ${fileSize(size)}` : type;
  if (!weight) return 'folder';
  return `folder, ${weight.complete === false ? 'more than ' : ''}${count(weight.entries ?? 0, 'name')}, ${fileSize(weight.bytes ?? 0)}`;
}

function resultLines(plan: Plan<RestoreIntent>, run: RunRecord): readonly string[] {
  const names = restoredNames(plan, run);
  if (!names) return [];
  const until = new Date(names.undoUntil * 1000).toISOString().slice(0, 16).replace('T', ' ');
  return [
    `The restored one is ${names.restored}`,
    ...(names.kept ? [`The previous one is ${names.kept}`] : []),
    ...rootOnly(plan.intent),
    `To undo it, until ${until} UTC and while it stays on ${plan.intent.node}: {root}file undo run:${run.id}`,
  ];
}
