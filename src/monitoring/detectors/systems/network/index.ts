import { z } from 'zod';
import type { Observation } from '../../../../core/news.ts';
import { unhurried } from '../../../../core/system-paces.ts';
import { count } from '../../../../core/text/format.ts';
import { memberRows } from '../../ha/answers.ts';
import { concernedAfter } from '../concerned.ts';
import { isIgnored } from '../detector.ts';
import { askNodes, keep, lastGood, nodeEndpoint, nodeQuestion, unread } from '../readings.ts';
import type { Ask, Judged, Scene, System } from '../system.ts';
import { bondsOf, bondTable, judgeBonds } from './bonds.ts';
import { askCards, isCardList, seeCards } from './card-names.ts';
import { judgeCorosync } from './corosync.ts';
import { frameTargets, judgeFrames } from './frames.ts';
import { ANSWERS, type NetworkMemory, type Question } from './memory.ts';
import { judgeMustAnswer } from './must-answer.ts';
import { judgeSites, siteTargets } from './sites.ts';

const STATUS = '/cluster/status';
const ipAddress = z.union([z.ipv4(), z.ipv6()]);

const TOPICS: Readonly<Record<Question, string>> = {
  bonds: 'Bonds',
  ovsbonds: 'Open vSwitch',
  addresses: 'Addresses',
  pings: 'Pings',
  corosync: 'Corosync latency',
};

function askPings(memory: NetworkMemory, scene: Scene): Ask[] {
  const { nodes, limits } = scene.world;
  const frames = frameTargets(memory, scene);
  const sites = siteTargets(memory, scene);
  const paces = new Map(askNodes('pings', memory.pings, scene).map(({ endpoint, every }) => [endpoint, every]));
  return limits.withAgent.flatMap((node) => {
    const known = memory.pings[node]?.good;
    if (!nodes[node]?.online && !(known && sites.has(node))) return [];
    const plain = new Set([...Object.values(limits.systems.mustAnswer), ...(sites.get(node) ?? [])]);
    const to = [...[...plain].map((address) => ({ address })), ...(frames.get(node) ?? [])];
    const endpoint = nodeEndpoint(node, 'pings');
    // A last, empty question takes away results that nothing would renew.
    return to.length > 0 || known?.facts.length
      ? [{ endpoint, every: paces.get(endpoint) ?? limits.pace.systems, fields: { to } }]
      : [];
  });
}

function see(memory: NetworkMemory, seen: Observation): void {
  if (seen.endpoint === STATUS) {
    for (const { name, ip } of memberRows(seen.data)) if (ip && ipAddress.safeParse(ip).success) memory.ips[name] = ip;
    return;
  }
  if (isCardList(seen.endpoint)) {
    seeCards(memory, seen);
    return;
  }
  const { node, question } = nodeQuestion(seen.endpoint) as { node: string; question: Question };
  keep<unknown>(memory[question], ANSWERS[question], seen);
  if (question !== 'pings') return;
  for (const { address, result } of memory.pings[node]?.good?.facts ?? [])
    if (result === 'ok' || result === 'small') memory.answered[`${node} ${address}`] = true;
}

function judge(memory: NetworkMemory, scene: Scene): Judged | undefined {
  const bonds = bondsOf(memory, scene);
  const frames = judgeFrames(memory, scene);
  const addresses = judgeMustAnswer(memory, scene);
  const found = [
    judgeSites(memory, scene),
    judgeBonds(bonds, memory.concerned ?? {}),
    ...frames,
    ...addresses,
    ...judgeCorosync(memory, scene),
  ];
  const troubles = found.flatMap((part) => part.troubles).filter(({ key }) => !isIgnored(key, scene));
  const { concerned = {} } = memory;
  memory.concerned = concernedAfter(concerned, troubles);
  const lines = found.flatMap((part) => part.lines);
  const unknown = found.flatMap((part) => part.unknown ?? []);
  const questions = Object.keys(TOPICS) as Question[];
  // A node that cannot be asked at all shows no network; a program that fails on it does.
  const fails = questions.some((one) =>
    Object.values(memory[one]).some(({ failed }) => failed && failed.status >= 500),
  );
  if (troubles.length + lines.length + unknown.length === 0 && !fails) return undefined;
  unknown.push(...questions.flatMap((one) => unread(TOPICS[one], memory[one], scene)));
  const worst = troubles.find(({ severity }) => severity === 'critical') ?? troubles[0];
  const well = bonds.length > 0 ? `OK, ${count(bonds.length, 'bond')}` : 'OK';
  const calm = unknown.length === 0 ? well : `${lines.length > 0 ? 'partly ' : ''}UNKNOWN`;
  const answers = [
    ...bonds,
    ...lastGood(memory.corosync, scene),
    ...lastGood(memory.pings, scene).filter(({ facts }) => facts.length > 0),
  ];
  return {
    state: worst ? `${worst.brief}${troubles.length > 1 ? `, ${troubles.length - 1} more` : ''}` : calm,
    seenAt: answers.reduce((oldest, { at }) => Math.min(oldest, at), scene.at),
    troubles,
    isWell: (key) => found.some((part) => part.proves?.(key, concerned[key] ?? [])),
    ended: Object.fromEntries(found.flatMap(({ ended = {} }) => Object.entries(ended))),
    lines,
    unknown,
    ...(bonds.length > 0 ? { table: bondTable(bonds) } : {}),
    advice: found.flatMap((part) => part.advice ?? []),
    recovery: found.flatMap((part) => part.recovery ?? []),
  };
}

export const networkSystem: System<NetworkMemory> = {
  system: 'network',
  title: 'Network',
  kinds: { bad: 'network-trouble', ok: 'network-ok' },
  blank: {
    bonds: {},
    ovsbonds: {},
    addresses: {},
    pings: {},
    corosync: {},
    ips: {},
    answered: {},
    slow: [],
    siteCut: false,
  },
  frozen: true,
  asks(memory, scene) {
    const seldom = unhurried(scene.world.limits.pace);
    return [
      ...askNodes('bonds', memory.bonds, scene),
      ...askNodes('ovsbonds', memory.ovsbonds, scene),
      ...askNodes('addresses', memory.addresses, scene, seldom),
      ...askNodes('corosync', memory.corosync, scene, seldom),
      ...askPings(memory, scene),
      ...askCards(memory, scene),
    ];
  },
  wants: (endpoint) =>
    endpoint === STATUS || isCardList(endpoint) || Object.hasOwn(ANSWERS, nodeQuestion(endpoint)?.question ?? ''),
  see,
  judge,
};
