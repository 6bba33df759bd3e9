import { expect, test } from 'vitest';
import { lastOutageOfNode } from '../../../../src/incidents/outage.ts';
import { alertStateOf } from '../alert-state.ts';
import { PlainDetectorDriver } from '../detector-driver.ts';
import { NOW } from '../sample-resources.ts';

const NODES = ['pve1', 'pve2'];
const status = (online: readonly string[], quorate = 1) => [
  { type: 'cluster', name: 'off', quorate },
  ...NODES.map((name) => ({ type: 'node', name, online: Number(online.includes(name)) })),
];

/** What the other node does in one poll. With `swapped`, pve2 is the one that is polled. */
type Poll = 'joined' | 'apart' | 'swapped' | 'silent' | 'no quorum';

function newsOf(polls: readonly Poll[]) {
  const driver = new PlainDetectorDriver();
  for (const [index, poll] of (['joined', ...polls] as const).entries()) {
    const at = NOW + index * 20;
    const [polled = '', other = ''] = poll === 'swapped' ? NODES.toReversed() : NODES;
    const asked = { via: other, isOfMissingNode: true } as const;
    if (poll === 'silent') driver.sees('/cluster/status', undefined, at, { ...asked, status: 0 });
    else if (poll === 'no quorum') driver.sees('/cluster/status', status([other], 0), at, asked);
    else if (poll !== 'joined') driver.sees('/cluster/status', status([other]), at, { ...asked, hasOwnQuorum: true });
    driver.sees('/cluster/status', status(poll === 'joined' ? NODES : [polled]), at, { via: polled });
  }
  return driver.news;
}

function play(polls: readonly Poll[]): string[] {
  const loud = newsOf(polls).filter(
    ({ kind, severity }) => /^cluster-/.test(kind) || /warning|critical/.test(severity),
  );
  return [...new Set(loud.map((news) => `${news.kind} ${news.phase === 'ends' ? alertStateOf(news) : news.phase}`))];
}

const SPLIT = 'cluster-split opens';
const LASTS = 'cluster-split goes-on';

// biome-ignore format: this is a table
test.each<[string, Poll[], string[]]>([
  ['is one alert, however long it lasts', ['apart', 'apart', 'apart', 'apart', 'apart', 'apart'], [SPLIT, LASTS]],
  ['stays that alert when the other side is polled', ['apart', 'swapped', 'apart', 'swapped'], [SPLIT, LASTS]],
  ['is not ended by one lost answer', ['apart', 'silent', 'apart', 'silent', 'apart'], [SPLIT, LASTS]],
  ['is resolved when the sides join', ['apart', 'joined'], [SPLIT, 'cluster-joined resolved']],
  ['gives way to the alert of a node that is switched off', ['apart', 'silent', 'silent', 'silent'], [SPLIT, 'cluster-joined no longer seen', 'node-lost goes-on']],
  ['gives way to the alert of a node that has lost its quorum', ['apart', 'no quorum'], [SPLIT, 'cluster-joined no longer seen', 'node-lost goes-on']],
  ['is not taken for a node that is simply off', ['silent', 'silent'], ['node-lost opens']],
])('a split %s', (_name, polls, expected) => {
  expect(play(polls)).toEqual(expected);
});

// biome-ignore format: this is a table
test.each<[string, Poll[], string[]]>([
  ['that ends within a minute calls nobody', ['apart', 'apart', 'apart', 'joined'], ['warning, quiet']],
  ['is critical after a minute, and is reported as that once', ['apart', 'apart', 'apart', 'apart', 'apart', 'apart'], ['warning, quiet', 'critical']],
  ['that comes back gets its minute anew', ['apart', 'apart', 'joined', 'apart', 'apart', 'apart'], ['warning, quiet', 'warning, quiet']],
])('a split %s, and names its nodes from the first sight', (_name, polls, expected) => {
  const splits = newsOf(polls).filter(({ kind }) => kind === 'cluster-split');
  expect(splits.map(({ severity, isQuiet }) => (isQuiet ? `${severity}, quiet` : severity))).toEqual(expected);
  expect(splits[0]?.facts?.splitNodes).toEqual(NODES);
});

test('a node that is switched off during a split was alive until its last answer, and not only until the cut', () => {
  const news = newsOf(['apart', 'apart', 'apart', 'apart', 'silent', 'silent', 'silent']);
  expect(lastOutageOfNode(news.filter(({ node }) => node === 'pve2'))).toEqual({ aliveAt: NOW + 4 * 20 });
});
