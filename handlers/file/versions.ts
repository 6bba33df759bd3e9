import type { Offer } from '../../src/core/card.ts';
import type { Guest } from '../../src/core/cluster.ts';
import { type Answered, defineCommand, type ReadContext } from '../../src/core/command.ts';
import type { FilePath } from '../../src/core/nodes.ts';
import { guestLabel } from '../../src/core/pve/operations.ts';
import { count, dateTime, dayNear, fileSize } from '../../src/core/text/format.ts';
import { askedMoment } from '../parts/moment.ts';
import { ct, moment, optional, path } from '../parts/options.ts';
import { quoted, shownPath, typedPath } from '../parts/paths.ts';
import { seeBackups } from '../parts/privileges.ts';
import { bindMountLines, holdsSecrets, mindingBindMounts } from './parts/bind-mounts.ts';
import { containerOf, everyVersion, type Found, nowhere, olderOnes } from './parts/find-versions.ts';
import { contentNames, eachContent, notCompared, shorten, type Version } from './parts/group-versions.ts';

export const fileVersions = defineCommand({
  name: 'file versions',
  summary: 'All versions of a file: current, in snapshots, replicas and backups',
  examples: ['file versions vmid:103 path:/etc/nginx/nginx.conf', 'file versions 103 /srv/app before:7d'],
  options: { vmid: ct, path, before: optional(moment('before', 'Only older ones: a date, or an age such as 7d')) },
  positional: ['vmid', 'path'],
  action: 'file.versions',
  privileges: seeBackups,
  risk: 'read',
  private: true,
  answer: (options, context) => answer(options, context),
});

interface Wanted {
  readonly vmid: string;
  readonly path: FilePath;
  readonly before?: string | undefined;
}

/** Rows a card bears; the rest is counted. */
const ROWS = 24;

async function answer({ vmid, path, before }: Wanted, context: ReadContext): Promise<Answered> {
  const what = 'No versions found';
  const guest = await containerOf(vmid, what, context);
  const end = before === undefined ? undefined : askedMoment('before', before, what, context) / 1000;
  const found = await mindingBindMounts(
    { guest, path, what: 'Versions not checked' },
    context,
    () => everyVersion(guest, path, context, end),
    ({ failure }) => failure,
  );
  const versions = found.versions.filter(({ source, taken }) => !end || (source !== 'live' && taken < end));
  const limit = end === undefined ? '' : ` before ${dateTime(end * 1000, context.zone)}`;
  if (versions.length === 0) nowhere(found, path, what, context, limit);
  const marks = contentNames(versions);
  const different = new Set(marks.filter((mark) => mark !== '' && !mark.endsWith('?'))).size;
  const { kept, alike } = shorten(marks, ROWS);
  const left = versions.length - kept.length - alike;
  const cut = left > 0 ? versions[kept.at(-1)! + 1]?.taken : undefined;
  const next = Math.max(cut ?? 0, found.unopened ?? 0);
  const contents = context.may('file.contents', guest) && !holdsSecrets(path, found);
  // A hash lets people guess what is in a small file.
  const hashes = contents && versions.some((each) => each.sha256);
  const listed = kept.map((at) => versions[at]!);
  const each = eachContent(
    listed,
    kept.map((at) => marks[at]!),
  );
  const file = `${shownPath(path)} in ${guestLabel(guest)}${limit}`;
  return {
    title:
      different > 0
        ? `${count(different, 'version')} of ${file}`
        : `${count(versions.length, 'possible version')} of ${file}`,
    tone: found.missing.length > 0 || found.versions[0]?.source !== 'live' ? 'warning' : 'plain',
    lines: [
      ...(gone(found) ? ['There is no current version.'] : []),
      ...bindMountLines(found),
      ...found.troubles.slice(0, 3).map(({ from, why, real }) => `${from}: ${why}${real ? `, real path ${real}` : ''}`),
      ...found.missing.map((line) => `Not checked: ${line}`),
      ...notCompared(listed, each),
      ...(next > 0 ? [`Older versions: ${olderOnes(guest, path, next + 1, context)}`] : []),
    ],
    table: {
      columns: ['Version', 'Changed', 'Size', 'From'],
      rows: each.map(([version, mark]) => row(version, mark, context)),
    },
    details: [
      ...kept.map((at) => detail(versions[at]!, marks[at]!, hashes, context.zone)),
      ...(alike + left > 0 ? [`Not listed: ${rest(alike, left)}`] : []),
      ...(found.absent > 0
        ? [`Without it: ${count(found.absent, 'snapshot')} or ${found.absent === 1 ? 'backup' : 'backups'}`]
        : []),
    ],
    footer: `${context.root}file show vmid:${guest.vmid} path:${typedPath(path)} from:${quoted(example(versions))}`,
    offers: offersFor(each, { guest, path, contents }, context),
    private: true,
  };
}

/** Older contents that have buttons: there may be many, and the newest are asked for most. */
const OFFERED = 2;

/** To compare and to restore the newest older contents, as far as the asker may and the bot can. */
function offersFor(
  each: readonly (readonly [Version, string])[],
  { guest, path, contents }: { readonly guest: Guest; readonly path: FilePath; readonly contents: boolean },
  { mayRun, nodes }: ReadContext,
): readonly Offer[] {
  const [current] = each;
  const older = each.filter(([{ source, type }, mark]) => source !== 'live' && type !== 'unread' && mark !== '');
  const canCompare = contents && current?.[0].source === 'live';
  const canRestore = nodes.has(guest.node) && mayRun('file restore');
  return older.slice(0, OFFERED).flatMap(([{ name }, mark]) => {
    const version = older.length > 1 ? ` ${mark.replace('?', '')}` : '';
    const options = {
      vmid: String(guest.vmid),
      path: 'path' in path ? path.path : `base64:${path.pathBase64}`,
      from: name,
    };
    return [
      ...(canCompare
        ? [{ label: version ? `Compare${version}` : 'Show difference', command: 'file show', options }]
        : []),
      ...(canRestore ? [{ label: `Restore${version}…`, command: 'file restore', options }] : []),
    ];
  });
}

/** One row for each content, with where to take it from; versions that nobody could compare stand for themselves. */
function row(version: Version, mark: string, { clock, zone }: ReadContext): readonly string[] {
  const { mtime, source } = version;
  return [
    mark || unnamed(version),
    mtime === undefined ? '' : dayNear(mtime * 1000, clock.now(), zone),
    sizeOf(version),
    source === 'live' ? '' : version.name,
  ];
}

/** `by-hand older 1, saved …, snapshot`; when its content changed is in the table. */
function detail(version: Version, mark: string, hashes: boolean, zone: string): string {
  const { name, taken, mtime, kind, sha256, source } = version;
  const hash = hashes && sha256 ? [`SHA-256 ${sha256.slice(0, 8)}`] : [];
  if (source === 'live')
    return `current ${[mtime === undefined ? unnamed(version) : `changed ${dateTime(mtime * 1000, zone)}`, ...hash].join(', ')}`;
  const saved = taken > 0 ? [`saved ${dateTime(taken * 1000, zone)}`] : [];
  return `${name} ${[mark || unnamed(version), ...saved, kind, ...hash].join(', ')}`;
}

const unnamed = ({ type }: Version): string => (type === 'unread' ? 'not checked' : type === 'file' ? '?' : type);

const sizeOf = ({ size, type }: Version): string => (size === undefined || type === 'directory' ? '' : fileSize(size));

const rest = (alike: number, left: number): string =>
  [
    ...(alike > 0 ? [`${alike} with the same content as those before and after them`] : []),
    ...(left > 0 ? [`${left} ${alike > 0 ? 'even ' : ''}older`] : []),
  ].join(', ');

/** Its node was asked, and has no current one. */
function gone({ versions, failure, troubles }: Found): boolean {
  return (
    failure === undefined &&
    !troubles.some(({ from }) => from === 'live') &&
    versions.some(({ source }) => source === 'snapshot') &&
    !versions.some(({ source, type }) => source === 'live' || type === 'unread')
  );
}

/** A version worth looking at: the newest that differs from the current one, or the newest there is. */
function example(versions: readonly Version[]): string {
  const marks = contentNames(versions);
  const other = versions.findIndex((each, at) => each.source !== 'live' && marks[at] !== marks[0]);
  const { name } = (versions[other] ?? versions.at(-1))!;
  return name === 'live' ? 'current' : name;
}
