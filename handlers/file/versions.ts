import type { CommandOffer } from '../../src/core/card.ts';
import type { Guest } from '../../src/core/cluster.ts';
import { type CardWithOffers, defineCommand, type ReadContext } from '../../src/core/command.ts';
import type { FilePath } from '../../src/core/nodes.ts';
import { guestLabel } from '../../src/core/pve/guest-label.ts';
import { countOf, formatDayNear, formatFileSize, formatIsoDateTime } from '../../src/core/text/format.ts';
import { toMs, toSeconds } from '../../src/core/time-units.ts';
import { displayPath, quoteIfNeeded, typedPath } from '../guest/file-paths.ts';
import { SEE_BACKUPS_PRIVILEGES } from '../operations/privileges.ts';
import { ctOption, optional, pastTimeOption, pathOption } from '../options/index.ts';
import { requirePastTime } from '../options/past-time.ts';
import { fileInBindMountLines, mayHoldSecrets, withBindMountCheck } from './versions/bind-mounts.ts';
import {
  type FoundVersions,
  findAllVersions,
  olderVersionsCommand,
  refuseWithoutVersions,
  requireContainer,
} from './versions/find.ts';
import {
  labelContents,
  notComparedLines,
  oneVersionPerContent,
  type SourcedVersion,
  thinOutVersions,
  withLabels,
} from './versions/version.ts';

export const fileVersions = defineCommand({
  name: 'file versions',
  summary: 'All versions of a file: current, in snapshots, replicas and backups',
  examples: ['file versions vmid:103 path:/etc/nginx/nginx.conf', 'file versions 103 /srv/app before:7d'],
  options: {
    vmid: ctOption,
    path: pathOption,
    before: optional(pastTimeOption('before', 'Only older ones: a date, or an age such as 7d')),
  },
  positional: ['vmid', 'path'],
  action: 'file.versions',
  privileges: SEE_BACKUPS_PRIVILEGES,
  risk: 'read',
  private: true,
  answer: (options, context) => answer(options, context),
});

interface VersionsOptions {
  readonly vmid: string;
  readonly path: FilePath;
  readonly before?: string | undefined;
}

/** A card lists so many versions, and only counts the rest. */
const MAX_LISTED = 24;

async function answer({ vmid, path, before }: VersionsOptions, context: ReadContext): Promise<CardWithOffers> {
  const what = 'No versions found';
  const guest = await requireContainer(vmid, what, context);
  const end = before === undefined ? undefined : toSeconds(requirePastTime('before', before, what, context));
  const found = await withBindMountCheck(
    { guest, path, what: 'Versions not checked' },
    context,
    () => findAllVersions(guest, path, context, end),
    ({ failure }) => failure,
  );
  const versions = found.versions.filter(({ source, taken }) => !end || (source !== 'live' && taken < end));
  const limit = end === undefined ? '' : ` before ${formatIsoDateTime(toMs(end), context.zone)}`;
  if (versions.length === 0) refuseWithoutVersions(found, path, what, context, limit);

  const labels = labelContents(versions);
  const { kept, alike } = thinOutVersions(labels, MAX_LISTED);
  const listed = withLabels(versions, labels).filter((_, index) => kept.includes(index));
  const listedVersions = listed.map(([version]) => version);
  const perContent = oneVersionPerContent(
    listedVersions,
    listed.map(([, label]) => label),
  );
  const tooOld = versions.length - kept.length - alike;
  const firstTooOld = tooOld > 0 ? versions[Math.max(...kept) + 1] : undefined;
  const newestLeftOut = Math.max(firstTooOld?.taken ?? 0, found.unopened ?? 0);
  const lines = [...searchLines(found), ...notComparedLines(listedVersions, perContent)];
  if (newestLeftOut > 0) lines.push(`Older versions: ${olderVersionsCommand(guest, path, newestLeftOut + 1, context)}`);

  const mayReadContents = context.may('file.contents', guest) && !mayHoldSecrets(path, found);
  // A hash lets people guess what is in a small file.
  const showsHashes = mayReadContents && versions.some((version) => version.sha256);
  const details = listed.map(([version, label]) => detailLine(version, label, showsHashes, context.zone));
  if (alike + tooOld > 0) details.push(`Not listed: ${describeUnlisted(alike, tooOld)}`);
  if (found.absent > 0)
    details.push(`Without it: ${countOf(found.absent, 'snapshot')} or ${found.absent === 1 ? 'backup' : 'backups'}`);

  return {
    title: `${countVersions(labels)} of ${displayPath(path)} in ${guestLabel(guest)}${limit}`,
    tone: found.missing.length > 0 || found.versions[0]?.source !== 'live' ? 'warning' : 'plain',
    lines,
    table: {
      columns: ['Version', 'Changed', 'Size', 'From'],
      rows: perContent.map(([version, label]) => tableRow(version, label, context)),
    },
    details,
    footer: `${context.root}file show vmid:${guest.vmid} path:${typedPath(path)} from:${quoteIfNeeded(suggestedVersion(versions, labels))}`,
    offers: versionOffers(perContent, { guest, path, mayReadContents }, context),
    private: true,
  };
}

/** Counts the contents that surely differ or, when none could be compared, all versions. */
function countVersions(labels: readonly string[]): string {
  const different = new Set(labels.filter((label) => label !== '' && !label.endsWith('?'))).size;
  if (different > 0) return countOf(different, 'version');
  return countOf(labels.length, 'possible version');
}

/** These lines say what the search ran into, and what it could not check. */
function searchLines(found: FoundVersions): readonly string[] {
  const lines: string[] = [];
  if (isDeleted(found)) lines.push('There is no current version.');
  lines.push(...fileInBindMountLines(found));
  for (const { from, why, real } of found.troubles.slice(0, 3)) {
    const realPath = real ? `, real path ${real}` : '';
    lines.push(`${from}: ${why}${realPath}`);
  }
  for (const source of found.missing) lines.push(`Not checked: ${source}`);
  return lines;
}

/** So many older contents get buttons. There may be many, and the newest are asked for most. */
const MAX_OFFERED = 2;

/** The buttons compare and restore the newest older contents, as far as the asker may and the bot can. */
function versionOffers(
  perContent: readonly (readonly [SourcedVersion, string])[],
  {
    guest,
    path,
    mayReadContents,
  }: { readonly guest: Guest; readonly path: FilePath; readonly mayReadContents: boolean },
  { mayRun, nodes }: ReadContext,
): readonly CommandOffer[] {
  const [current] = perContent;
  const older = perContent.filter(
    ([{ source, type }, label]) => source !== 'live' && type !== 'unread' && label !== '',
  );
  const canCompare = mayReadContents && current?.[0].source === 'live';
  const canRestore = nodes.has(guest.node) && mayRun('file restore');
  return older.slice(0, MAX_OFFERED).flatMap(([{ name }, label]) => {
    const version = older.length > 1 ? ` ${label.replace('?', '')}` : '';
    const options = {
      vmid: String(guest.vmid),
      path: 'path' in path ? path.path : `base64:${path.pathBase64}`,
      from: name,
    };
    const offers: CommandOffer[] = [];
    if (canCompare)
      offers.push({ label: version ? `Compare${version}` : 'Show difference', command: 'file show', options });
    if (canRestore) offers.push({ label: `Restore${version}…`, command: 'file restore', options });
    return offers;
  });
}

/** Each content has one row, which says where to take it from. A version that cannot be compared has its own. */
function tableRow(version: SourcedVersion, label: string, { clock, zone }: ReadContext): readonly string[] {
  const { mtime, source } = version;
  return [
    label || fallbackLabel(version),
    mtime === undefined ? '' : formatDayNear(toMs(mtime), clock.now(), zone),
    sizeOf(version),
    source === 'live' ? '' : version.name,
  ];
}

/** Gives `by-hand older 1, saved …, snapshot`. The table says when the content changed. */
function detailLine(version: SourcedVersion, label: string, showsHashes: boolean, zone: string): string {
  const { name, taken, mtime, kind, sha256, source } = version;
  const hash = showsHashes && sha256 ? `, SHA-256 ${sha256.slice(0, 8)}` : '';
  if (source === 'live') {
    if (mtime === undefined) return `current ${fallbackLabel(version)}${hash}`;
    return `current changed ${formatIsoDateTime(toMs(mtime), zone)}${hash}`;
  }
  const saved = taken > 0 ? `, saved ${formatIsoDateTime(toMs(taken), zone)}` : '';
  return `${name} ${label || fallbackLabel(version)}${saved}, ${kind}${hash}`;
}

function fallbackLabel({ type }: SourcedVersion): string {
  if (type === 'unread') return 'not checked';
  return type === 'file' ? '?' : type;
}

const sizeOf = ({ size, type }: SourcedVersion): string =>
  size === undefined || type === 'directory' ? '' : formatFileSize(size);

function describeUnlisted(alike: number, tooOld: number): string {
  if (alike === 0) return `${tooOld} older`;
  const same = `${alike} with the same content as those before and after them`;
  return tooOld > 0 ? `${same}, ${tooOld} even older` : same;
}

/** Whether the container's node was asked, and has no current version. */
function isDeleted({ versions, failure, troubles }: FoundVersions): boolean {
  return (
    failure === undefined &&
    !troubles.some(({ from }) => from === 'live') &&
    versions.some(({ source }) => source === 'snapshot') &&
    !versions.some(({ source, type }) => source === 'live' || type === 'unread')
  );
}

/** The footer suggests the newest version that differs from the first, or else the last in the list. */
function suggestedVersion(versions: readonly SourcedVersion[], labels: readonly string[]): string {
  const differing = versions.find(({ source }, index) => source !== 'live' && labels[index] !== labels[0]);
  const version = differing ?? versions.at(-1);
  if (!version) throw new Error('There is no version to suggest');
  return version.name === 'live' ? 'current' : version.name;
}
