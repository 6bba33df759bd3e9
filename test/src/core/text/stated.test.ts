import { expect, test } from 'vitest';
import type { CardText, CardTextPart } from '../../../../src/core/chat/card.ts';
import type { Claim, CopyClaim, LossClaim } from '../../../../src/core/chat/claims.ts';
import { cardTextAsString, cardTextParts } from '../../../../src/core/text/card-text.ts';
import { type CopyPhrasing, stated } from '../../../../src/core/text/stated.ts';

/** The stories of outages judge claims. This table ties each claim to the words that people read. */

const [vmid, node, zone] = [103, 'pve1', 'Europe/Paris'];
const guests = [{ vmid, name: 'wiki' }];
/** Wednesday, 10:10 in Paris. */
const NOW = Date.parse('2027-01-13T09:10:00Z') / 1000;

type Row = readonly [words: string, printed: CardText | CardTextPart, claims: readonly Claim[]];

function copy(words: string, state: CopyClaim['state'], phrasing: Partial<CopyPhrasing> = {}, at?: number): Row {
  const claim = { kind: 'copy', node, state, at } as const;
  return [words, stated.copies(claim, guests, { nodeIs: 'joined', threats: [], ...phrasing }), [{ ...claim, vmid }]];
}

const one = <C extends Claim>(words: string, claim: C, print: (claim: C) => Row[1]): Row => [
  words,
  print(claim),
  [claim],
];

function loss(words: string, figures: readonly Omit<LossClaim, 'kind' | 'vmid'>[], phrasing = {}): Row {
  const claims = figures.map((figure, index): LossClaim => ({ kind: 'loss', vmid: vmid + index, ...figure }));
  return [words, stated.loss(claims, phrasing), claims];
}

const notStarted = (words: string, because: Parameters<typeof stated.haStart>[2]): Row => [
  words,
  stated.haStart('not-start', guests, because),
  [{ kind: 'ha', vmid, will: 'not-start' }],
];

const event = <E extends string>(name: E, ago: number) =>
  ({ kind: 'event', node, event: name, at: NOW - ago }) as const;
const movesBack = (guest: number): Claim => ({ kind: 'ha', vmid: guest, will: 'move-back', nodes: [node] });
const downtime = { kind: 'downtime', vmid, seconds: 3601, is: 'at-most' } as const;
const backup = { kind: 'usable-backup', vmid, at: NOW - 630, storage: 'attic' } as const;

function backupTimes(words: string, agoOfSecond: number, isForAll: boolean): Row {
  const claims = [backup, { ...backup, vmid: 104, at: NOW - agoOfSecond }];
  return [words, stated.backupTimes(claims, { nowMs: NOW * 1000, zone, isForAll }), claims];
}

const threats = ['replication'] as const;
const ONLY = 'Only pve1 may still have the lost changes of 103 wiki.';
const five = [101, 102, 103, 104, 105];

const lostByFailback = stated.copies({ kind: 'copy', node, state: 'to-be-overwritten' }, guests, {
  nodeIs: 'away',
  threats: ['failback'],
});

// biome-ignore format: this is a table
const ROWS: Record<keyof typeof stated, readonly Row[]> = {
  copies: [
    copy('The lost changes of 103 wiki are kept on pve1.', 'kept'),
    copy('The lost changes of 103 wiki are kept on pve1, if its disks are intact.', 'kept', { nodeIs: 'away' }),
    copy('Any lost changes of 103 wiki are kept on pve1.', 'kept', { isLossUnproven: true }),
    copy('The lost changes of 103 wiki can no longer be recovered: they were overwritten on pve1.', 'overwritten'),
    copy('The changes that an earlier outage cost 103 wiki were overwritten on pve1.', 'overwritten', { nodeIs: 'away' }),
    copy('It is unknown whether pve1 still has the lost changes of 103 wiki, because X.', 'unknown', { doubt: 'X' }),
    copy(`${ONLY} It is unknown whether they are safe, because X.`, 'unknown', { threats, doubt: 'X' }),
    copy(`${ONLY} When pve1 rejoins, replication will delete them.`, 'to-be-overwritten', { threats, nodeIs: 'away' }),
    copy(`${ONLY} The node has rejoined, so replication can delete them at any moment.`, 'to-be-overwritten', { threats }),
    copy('pve1 still has the lost changes of 103 wiki. Replication will delete them in its next run.', 'to-be-overwritten', { threats }, 930),
    copy('pve1 still has the lost changes of 103 wiki. Replication will delete them in its next run, which is due at 930.', 'to-be-overwritten', { threats, formatTime: String }, 930),
    [`${ONLY} When pve1 rejoins, the HA failback will delete them.`, lostByFailback, [{ kind: 'copy', vmid, node, state: 'to-be-overwritten' }, movesBack(vmid)]],
  ],
  rejoin: [
    one('pve1 may be started or reconnected now.', { kind: 'rejoin', node, isSafe: true }, stated.rejoin),
    one('do not start or reconnect pve1', { kind: 'rejoin', node, isSafe: false }, stated.rejoin),
    one('Do not start or reconnect pve1', { kind: 'rejoin', node, isSafe: false }, (claim) => stated.rejoin(claim, true)),
  ],
  haStart: [
    ['HA will start', stated.haStart('start-elsewhere', guests), [{ kind: 'ha', vmid, will: 'start-elsewhere' }]],
    notStarted('HA will not start', 'not-wanted'),
    notStarted('HA cannot start', 'no-node'),
    notStarted('HA does not move', 'stuck'),
    notStarted('it will not start them on another node', 'disarmed'),
    notStarted('not started elsewhere', 'unmanaged'),
    notStarted('but not', 'exception'),
  ],
  haMoveBack: [
    ['HA will move 103 back to pve1 when that node rejoins.', stated.haMoveBack([vmid], node), [movesBack(vmid)]],
    ['HA will move 5 guests back to pve1 when that node rejoins.', stated.haMoveBack(five, node), five.map(movesBack)],
  ],
  loss: [
    loss('lost up to 3 min 46 s of changes', [{ atMost: 226 }]),
    loss('lost up to 1 h 1 min of changes', [{ atMost: 3601 }]),
    loss('lost up to 5 min of changes', [{ atMost: 300, ifOff: 226 }]),
    loss('lost up to 5 min of changes', [{ atMost: 240 }, { atMost: 300, ifOff: 226 }]),
    loss('lost up to 1 min of changes', [{ atMost: 0 }, { atMost: 60 }], { sharedOn: 'ceph' }),
    loss('would lose up to 1 min of changes', [{ atMost: 60 }], { isForecast: true }),
    loss('lost no changes', [{ atMost: 0 }]),
    loss('lost only what was not yet written to ceph', [{ atMost: 0 }], { sharedOn: 'ceph' }),
    loss('lost up to 5 min', [{ atMost: 300, ifOff: 226 }], { isShort: true }),
    loss('no saved data lost', [{ atMost: 0 }], { isShort: true }),
  ],
  orderToRejoin: [['start or reconnect pve1', stated.orderToRejoin(node), [{ kind: 'rejoin', node, isSafe: true }]]],
  lossIfOff: [
    one('lost up to 3 min 46 s', { kind: 'loss', vmid, atMost: 300, ifOff: 226 }, (claim) => stated.lossIfOff([claim]) ?? ''),
  ],
  downtime: [
    one('was down at most 1 h 1 min', downtime, stated.downtime),
    one('down up to 1 h 1 min', downtime, (claim) => stated.downtime(claim, 'picture')),
  ],
  eventTime: [
    one('unreachable since 10:08:55', event('lost', 65), (claim) => stated.eventTime(claim, zone)),
    one('fenced by 10:09:55', event('fenced', 5), (claim) => stated.eventTime(claim, zone)),
  ],
  uptime: [one('had been up again for 1 min 5 s', event('booted', 65), (claim) => stated.uptime(claim, NOW))],
  nodeBack: [
    one('pve1 is back, after 1 h', event('rejoined', 9), (claim) => stated.nodeBack(claim, { awaySince: NOW - 3610, isBound: false, verb: 'is back' })),
    one('pve1 answers again, after at most 1 h 1 min', event('rejoined', 9), (claim) => stated.nodeBack(claim, { awaySince: NOW - 3610, isBound: true, verb: 'answers again' })),
  ],
  backupAge: [
    one('10 min ago', backup, (claim) => stated.backupAge(claim, NOW)),
    one('10 min ago on attic', backup, (claim) => stated.backupAge(claim, NOW, { namesStorage: true })),
  ],
  backupTime: [
    one('last successful backup on attic Wed 13 Jan 08:59 UTC', backup, (claim) => stated.backupTime(claim, 'UTC', true)),
  ],
  backupTimes: [
    backupTimes('Wed 09:59', 630, true),
    backupTimes('103 Wed 09:59, 104 Wed 09:59', 630, false),
    backupTimes('103 Wed 09:59, 104 Tue 10:10', 86_400, true),
  ],
};

test.each(Object.values(ROWS).flat())('"%s" is printed from the claims that it carries', (words, printed, claims) => {
  const parts = cardTextParts(printed);
  expect(cardTextAsString(parts)).toBe(words);
  expect(parts.flatMap((part) => (typeof part !== 'string' && 'claims' in part ? part.claims : []))).toEqual(claims);
});
