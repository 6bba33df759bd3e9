import type { Card, Fact } from '../../src/core/card.ts';
import { defineCommand, type ReadContext } from '../../src/core/command.ts';
import type { FilePath } from '../../src/core/nodes.ts';
import { guestLabel } from '../../src/core/pve/operations.ts';
import { count, dateTime, fileSize } from '../../src/core/text/format.ts';
import { Masker } from '../../src/core/text/mask-secrets.ts';
import { visible } from '../../src/core/text/untrusted.ts';
import { attempt, refusedAs } from '../parts/guests.ts';
import { ct, from, optional, path } from '../parts/options.ts';
import { isProtected, quoted, shownPath, typedPath } from '../parts/paths.ts';
import { seeBackups } from '../parts/privileges.ts';
import { holdsSecrets, mindingBindMounts } from './parts/bind-mounts.ts';
import { type Seen, see } from './parts/contents.ts';
import { beginning, difference } from './parts/diff.ts';
import { containerOf } from './parts/find-versions.ts';
import { type Picked, pick } from './parts/pick-version.ts';

export const fileShow = defineCommand({
  name: 'file show',
  summary: 'A file or folder as it is or was, and what has changed since then',
  examples: [
    'file show vmid:103 path:/etc/nginx/nginx.conf',
    'file show vmid:103 path:/etc/nginx/nginx.conf from:autodaily261114020001',
  ],
  options: { vmid: ct, path, from: optional(from, 'Which version; default: the current one') },
  positional: ['vmid', 'path', 'from'],
  action: 'file.show',
  privileges: seeBackups,
  risk: 'read',
  private: true,
  answer: (options, context) => answer(options.vmid, options.path, options.from ?? 'live', context),
});

const NAMES = 60;

async function answer(wanted: string, path: FilePath, from: string, context: ReadContext): Promise<Card> {
  const what = `${shownPath(path)} was not shown`;
  const guest = await containerOf(wanted, what, context);
  const mayRead = !isProtected(path) && context.may('file.contents', guest);
  const versions = `${context.root}file versions vmid:${guest.vmid} path:${typedPath(path)}`;
  const { picked, seen } = await mindingBindMounts({ guest, path, from, what }, context, async () => {
    const chosen = await pick(guest, path, from, what, context);
    const look = () => see(guest, chosen, path, mayRead, context);
    return { picked: chosen, seen: await refusedAs(what, look, `${versions} lists what there is`) };
  });
  const hidden = holdsSecrets(path, seen);
  const contents = mayRead && !hidden;
  const masker = new Masker();
  const compared = contents ? await compare(guest, picked, path, seen, masker, context) : { lines: [], code: [] };
  const body = contents ? bodyOf(seen, masker) : { lines: [], code: [] };
  const notes = [
    ...(hidden ? ['Its contents are never shown: it may hold passwords or keys.'] : []),
    ...(!hidden && !contents && seen.type === 'file' ? ['You may not see its contents (file.contents).'] : []),
    ...(masker.count > 0 ? [`${count(masker.count, 'secret')} hidden; the same number is the same secret.`] : []),
  ];
  return {
    title: `${shownPath(path)} in ${guestLabel(guest)}${picked.source === 'live' ? '' : `, ${from}`}`,
    tone: hidden ? 'warning' : 'plain',
    lines: [...notes, ...compared.lines, ...body.lines],
    facts: factsOf(seen, context.zone),
    ...(compared.code.length + body.code.length > 0 ? { code: [...compared.code, ...body.code] } : {}),
    footer:
      picked.source === 'snapshot' || picked.source === 'replica'
        ? `${context.root}file restore vmid:${guest.vmid} path:${typedPath(path)} from:${quoted(from)}`
        : versions,
    private: true,
  };
}

function factsOf(seen: Seen, zone: string): readonly Fact[] {
  const { type, size, mode, uid, gid, mtime, links, entries, bytes, complete, target } = seen;
  const some = complete === false ? 'more than ' : '';
  return [
    { label: 'Type', value: type },
    ...(target === undefined ? [] : [{ label: 'Link to', value: visible(target) }]),
    ...(type === 'file' && size !== undefined ? [{ label: 'Size', value: fileSize(size) }] : []),
    ...(entries === undefined
      ? []
      : [{ label: 'Contains', value: `${some}${entries} names, ${fileSize(bytes ?? 0)}` }]),
    ...(mode === undefined ? [] : [{ label: 'Mode', value: mode }]),
    ...(uid === undefined ? [] : [{ label: 'Owner', value: `uid ${uid}, gid ${gid ?? 'unknown'}` }]),
    ...(mtime === undefined ? [] : [{ label: 'Changed', value: dateTime(mtime * 1000, zone) }]),
    ...(type === 'file' && (links ?? 1) > 1 ? [{ label: 'Hard links', value: String(links) }] : []),
  ];
}

interface Part {
  readonly lines: readonly string[];
  readonly code: readonly string[];
}

function bodyOf(seen: Seen, masker: Masker): Part {
  if (seen.names) return folder(seen.names, seen.whole !== false);
  if (seen.type !== 'file') return { lines: [], code: [] };
  if (seen.binary) return { lines: ['It is not a text file.'], code: [] };
  if (seen.text === undefined) return { lines: ['It is too large to show.'], code: [] };
  if (seen.text === '') return { lines: ['It is empty'], code: [] };
  const first = beginning(masker.mask(seen.text));
  const lines =
    first.more > 0 || seen.whole === false
      ? [`Only its first ${count(first.text.split('\n').length, 'line')} are shown.`]
      : [];
  return { lines, code: [first.text] };
}

function folder(names: NonNullable<Seen['names']>, whole: boolean): Part {
  if (names.length === 0) return { lines: ['It is empty'], code: [] };
  const rows = names.slice(0, NAMES).map(({ name, type, size }) => {
    const end = type === 'directory' ? '/' : type === 'file' ? `  ${fileSize(size)}` : `  (${type})`;
    return `${visible(name)}${end}`;
  });
  const left = names.length - rows.length;
  const lines = left > 0 || !whole ? [`${whole ? left : `At least ${left}`} more names are not shown.`] : [];
  return { lines, code: [rows.join('\n')] };
}

/** How it differs from the current one; both sides are masked by the same masker. */
async function compare(
  guest: Parameters<typeof see>[0],
  picked: Picked,
  path: FilePath,
  seen: Seen,
  masker: Masker,
  context: ReadContext,
): Promise<Part> {
  if (picked.source === 'live' || seen.text === undefined) return { lines: [], code: [] };
  const now = await attempt(() =>
    see(guest, { source: 'live', node: guest.node, from: 'live', path }, path, true, context),
  );
  if ('failed' in now) return { lines: [`Not compared with the current one: ${now.failed}`], code: [] };
  if (now.value.text === undefined)
    return { lines: [`Not compared: the current one is not a small text file (${now.value.type}).`], code: [] };
  if (now.value.text === seen.text)
    return {
      lines: [
        seen.whole === false ? 'Its beginning is the same as in the current one.' : 'Same content as the current one.',
      ],
      code: [],
    };
  const found = difference(masker.mask(seen.text), masker.mask(now.value.text));
  if (!found) return { lines: ['Too many lines have changed since then to show them.'], code: [] };
  const more = found.more > 0 ? `, ${count(found.more, 'line')} not shown` : '';
  return {
    lines: [`Changed since then: ${count(found.added, 'line')} added (+), ${found.removed} removed (-)${more}.`],
    code: [found.text],
  };
}
