import { posix } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { mayMatch, parsePatterns, searchPxarExcludes } from '../../../../handlers/guest/restore/pxar-excludes.ts';
import { orRefusal } from '../../../support/commands/outcomes.ts';
import { contextOf, disks, failure, type Given, scenarioWith, ssh } from '../../../support/commands/scenario.ts';

test.each([
  ['/cache', '/cache', true],
  ['/cache', '/app/cache', false],
  ['cache/', '/app/cache', true],
  ['cache', '/app/mycache', false],
  ['*.log', '/a/b.log', true],
  ['*.log', '/a/b.login', false],
  ['/**/tmp', '/tmp', true],
  ['**/tmp', '/tmp', true],
  ['/db-[0-9]?', '/db-12', true],
  ['/ab*ba', '/aba', false],
  ['raw\\x0d\n', '/a/raw', true],
  ['caf\\xc3\\xa9', '/café', true],
  ['# cache', '/# cache', false],
  ['!keep', '/keep', false],
])('the line %s and the path %s match: %s', (line, path, matches) => {
  expect(parsePatterns(line).some((pattern) => mayMatch(pattern, path))).toBe(matches);
});

/** A path that ends with a slash is an empty folder. The node lists at most `limit` names at once. */
function files(texts: Record<string, string>, limit = 100): Given {
  const withParents = (path: string): string[] => (path === '/' ? [] : [...withParents(posix.dirname(path)), path]);
  const paths = [...new Set(Object.keys(texts).flatMap((path) => withParents(posix.resolve(path))))];
  const below = (asked: unknown) => {
    const folder = posix.join((asked as { path: string }).path, '/');
    return paths.flatMap((path) => (path.startsWith(folder) ? { path: path.slice(folder.length), whole: path } : []));
  };
  const typeOf = (path: string) => (path in texts ? 'file' : 'directory');
  return ssh({
    folderContents: async (_node, _vmid, folder) => (below(folder).length > limit ? undefined : below(folder)),
    stat: async (_node, _vmid, asked) =>
      ({ type: typeOf((asked as { path: string }).path), entries: below(asked).length }) as never,
    show: async (_node, _vmid, asked) => {
      const inside = below(asked).filter(({ path }) => !path.includes('/'));
      const names = inside.map(({ path, whole }) => ({ name: path, type: typeOf(whole) }));
      return { text: texts[(asked as { path: string }).path], names, whole: true } as never;
    },
  });
}

const PHOTOS = { '/etc/hosts': '', '/srv/.pxarexclude': 'photos/\n', '/srv/app/photos/a.jpg': '' };
const withMount = (backup: number) =>
  disks(110, { rootfs: 'tank:subvol-110-disk-0', mp0: `tank:subvol-110-disk-1,mp=/srv,backup=${backup}` });

// biome-ignore format: this is a table
test.each<[string, RegExp, ...Given[]]>([
  ['finds nothing without such a file', /^$/, files({ '/etc/hosts': '' })],
  ['refuses where one keeps data out', /^refused: .*keeps \/srv\/app\/photos out/, files(PHOTOS)],
  ['also on a disk that is too large to list at once', /^refused: .*keeps \/srv\/app\/photos out/, files(PHOTOS, 2)],
  ['also on a mount point', /^refused/, files(PHOTOS, 2), withMount(1)],
  ['but not on one that no backup reads', /^$/, files(PHOTOS, 2), withMount(0)],
  ['passes a pattern that matches nothing', /^$/, files({ '/.pxarexclude': '/photos', '/srv/photos/a.jpg': '' })],
  ['passes one that matches an empty folder', /^$/, files({ '/.pxarexclude': '/photos', '/photos/': '' })],
  ['passes what lies outside the file’s folder', /^$/, files({ '/srv/.pxarexclude': '*', '/srv2/a': '' })],
  ['doubts without the node account', /^what .* no node account/],
  ['doubts if the node cannot look', /^what .* failed: timeout/, ssh({ folderContents: async () => failure() })],
])('the search for .pxarexclude %s', async (_, expected, ...given) => {
  expect(await search(...given)).toMatch(expected);
});

test('the search for .pxarexclude ends after its time, and refuses nothing', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const said = search(ssh({ folderContents: () => new Promise(() => {}) }));
  await vi.advanceTimersByTimeAsync(5000);
  expect(await said).toMatch(/^what .* took over 5 s/);
});

async function search(...given: Given[]): Promise<unknown> {
  const context = contextOf(scenarioWith(disks(110, { rootfs: 'tank:subvol-110-disk-0' }), ...given));
  const guest = await context.reader.guestDetail(await context.reader.findGuest('110'));
  return orRefusal(
    async () => (await searchPxarExcludes(guest, context)).map(({ value }) => value).join(),
    ({ why }) => `refused: ${why}`,
  );
}
