import { expect, test } from 'vitest';
import type { GuestHistory } from '../../../../../src/core/twins/history.ts';
import { judgePair, needsConfig, type TwinInCluster } from '../../../../../src/monitoring/conditions/twins/pairs.ts';
import { plugged, ran, restored, UNPLUGGED, wiki } from '../../../core/twins/sample-twins.ts';

type Change = Partial<TwinInCluster['history']> & { guest?: GuestHistory };

const BOOTED = [ran(0, 100), ran(900)];
const UNSEEN = wiki([ran(0, 100), ran(900, 950)], { isUnseen: true });
const foundAt = (from: number) => ({ guest: wiki([ran(from, undefined, { seenAt: 990 })]), since: 980 });

// biome-ignore format: one case on each line
test.each<[string, Change, Change, string[]]>([
  ['the cluster of the stale twin reports', {}, {}, ['prod']],
  ['also if the other was restarted later', {}, { guest: restored(400, [ran(500, 940, { endSeenAt: 960 }), ran(950)]) }, ['prod']],
  ['a stopped twin is no pair', { guest: wiki([ran(0, 100)]) }, {}, []],
  ['nor is a disconnected one', { guest: wiki(BOOTED, { network: { ...UNPLUGGED, readAt: 950 } }) }, {}, []],
  ['nor one whose config is from before its start', { guest: wiki(BOOTED, { network: { ...plugged(), readAt: 50 } }) }, {}, []],
  ['nor one that was last listed before the other started', {}, { listedAt: 890 }, []],
  ['nor one that is out of sight', { guest: UNSEEN }, {}, []],
  ['but its alert stays open', { guest: UNSEEN, reported: { spare: [101] } }, {}, ['prod unseen']],
  ['until it is seen stopped', { guest: wiki([ran(900, 950)]), reported: { spare: [101] } }, {}, []],
  ['an alert stays in the cluster that has it', {}, { reported: { prod: [101] } }, ['spare']],
  ['of two that were found running, the later one reports', foundAt(0), foundAt(500), ['spare found']],
  ['and of two that started together, only one', foundAt(0), foundAt(0), ['prod found']],
  ['one that starts after the first look is paged', { since: 800 }, { since: 800 }, ['prod']],
])('%s', (_, ofProd, ofSpare, reports) => {
  const inCluster = (cluster: string, usual: GuestHistory, { guest = usual, ...history }: Change): TwinInCluster => ({
    cluster,
    guest,
    history: { since: 0, listedAt: 1000, reported: {}, ...history },
  });
  const [prod, spare] = [inCluster('prod', wiki(BOOTED), ofProd), inCluster('spare', restored(400, [ran(500)]), ofSpare)];
  const reportOf = (here: TwinInCluster, there: TwinInCluster) => {
    const pair = judgePair(101, here, there);
    return pair ? `${here.cluster}${pair.wasFoundRunning ? ' found' : ''}${pair.isUnseen ? ' unseen' : ''}` : [];
  };
  expect([reportOf(prod, spare), reportOf(spare, prod)].flat()).toEqual(reports);
});

const RUNNING = wiki([ran(0)]);
const DISCONNECTED = wiki([ran(0)], { network: { ...UNPLUGGED, readAt: 10 } });

// biome-ignore format: one case on each line
test.each<[string, GuestHistory, GuestHistory[], number, boolean]>([
  ['a stopped namesake is never read', wiki([], { network: undefined }), [], 100, false],
  ['a running one is read', wiki([ran(0)], { network: undefined }), [], 100, true],
  ['and again after a start', wiki([ran(50)], { network: RUNNING.network }), [], 100, true],
  ['but not again while it runs', RUNNING, [], 9000, false],
  ['nor beside a stopped twin', DISCONNECTED, [wiki([])], 9000, false],
  ['a disconnected twin is read each minute', DISCONNECTED, [RUNNING], 70, true],
  ['a connected one is not', RUNNING, [RUNNING], 609, false],
  ['but every ten', RUNNING, [RUNNING], 610, true],
])('%s', (_, guest, twins, at, isRead) => expect(needsConfig(guest, twins, at)).toBe(isRead));
