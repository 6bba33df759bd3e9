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

const CLUSTER_STATUS = '/cluster/status';
const ipAddress = z.union([z.ipv4(), z.ipv6()]);

const TOPICS: Readonly<Record<Question, string>> = {
  bonds: 'Bonds',
  ovsbonds: 'Open vSwitch',
  addresses: 'Addresses',
  pings: 'Pings',
  corosync: 'Corosync latency',
};

function pingQueries(memory: NetworkMemory, context: Scene): Ask[] {
  const { nodes, limits } = context.world;
  const frames = frameTargets(memory, context);
  const sites = siteTargets(memory, context);
  const paces = new Map(askNodes('pings', memory.pings, context).map(({ endpoint, every }) => [endpoint, every]));
  return limits.withAgent.flatMap((node) => {
    const lastAnswer = memory.pings[node]?.good;
    if (!nodes[node]?.online && !(lastAnswer && sites.has(node))) return [];
    const plain = new Set([...Object.values(limits.systems.mustAnswer), ...(sites.get(node) ?? [])]);
    const to = [...[...plain].map((address) => ({ address })), ...(frames.get(node) ?? [])];
    const endpoint = nodeEndpoint(node, 'pings');
    // A last, empty question takes away results that nothing would renew.
    if (to.length === 0 && !lastAnswer?.facts.length) return [];
    return [{ endpoint, every: paces.get(endpoint) ?? limits.pace.systems, fields: { to } }];
  });
}

function record(memory: NetworkMemory, observation: Observation): void {
  if (observation.endpoint === CLUSTER_STATUS) {
    for (const { name, ip } of memberRows(observation.data))
      if (ip && ipAddress.safeParse(ip).success) memory.ips[name] = ip;
    return;
  }
  if (isCardList(observation.endpoint)) {
    seeCards(memory, observation);
    return;
  }
  const { node, question } = nodeQuestion(observation.endpoint) as { node: string; question: Question };
  keep<unknown>(memory[question], ANSWERS[question], observation);
  if (question !== 'pings') return;
  for (const { address, result } of memory.pings[node]?.good?.facts ?? [])
    if (result === 'ok' || result === 'small') memory.answered[`${node} ${address}`] = true;
}

function assess(memory: NetworkMemory, context: Scene): Judged | undefined {
  const bonds = bondsOf(memory, context);
  const frames = judgeFrames(memory, context);
  const addresses = judgeMustAnswer(memory, context);
  const findings = [
    judgeSites(memory, context),
    judgeBonds(bonds, memory.concerned ?? {}),
    ...frames,
    ...addresses,
    ...judgeCorosync(memory, context),
  ];
  const troubles = findings.flatMap((part) => part.troubles).filter(({ key }) => !isIgnored(key, context));
  const { concerned = {} } = memory;
  memory.concerned = concernedAfter(concerned, troubles);
  const lines = findings.flatMap((part) => part.lines);
  const unknown = findings.flatMap((part) => part.unknown ?? []);
  const questions = Object.keys(TOPICS) as Question[];
  // A node that cannot be asked at all shows no network; a program that fails on it does.
  const hasFailingProgram = questions.some((question) =>
    Object.values(memory[question]).some(({ failed }) => failed && failed.status >= 500),
  );
  if (troubles.length + lines.length + unknown.length === 0 && !hasFailingProgram) return undefined;
  unknown.push(...questions.flatMap((question) => unread(TOPICS[question], memory[question], context)));
  const worst = troubles.find(({ severity }) => severity === 'critical') ?? troubles[0];
  let state = 'OK';
  if (worst) state = troubles.length > 1 ? `${worst.brief}, ${troubles.length - 1} more` : worst.brief;
  else if (unknown.length > 0) state = lines.length > 0 ? 'partly UNKNOWN' : 'UNKNOWN';
  else if (bonds.length > 0) state = `OK, ${count(bonds.length, 'bond')}`;
  const answers = [
    ...bonds,
    ...lastGood(memory.corosync, context),
    ...lastGood(memory.pings, context).filter(({ facts }) => facts.length > 0),
  ];
  return {
    state,
    seenAt: answers.reduce((oldest, { at }) => Math.min(oldest, at), context.at),
    troubles,
    isHealthy: (key) => findings.some((part) => part.proves?.(key, concerned[key] ?? [])),
    ended: Object.fromEntries(findings.flatMap(({ ended = {} }) => Object.entries(ended))),
    lines,
    unknown,
    table: bonds.length > 0 ? bondTable(bonds) : undefined,
    advice: findings.flatMap((part) => part.advice ?? []),
    recovery: findings.flatMap((part) => part.recovery ?? []),
  };
}

export const networkSystem: System<NetworkMemory> = {
  system: 'network',
  title: 'Network',
  kinds: { bad: 'network-trouble', ok: 'network-ok' },
  initialMemory: {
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
  queries(memory, context) {
    const seldom = unhurried(context.world.limits.pace);
    return [
      ...askNodes('bonds', memory.bonds, context),
      ...askNodes('ovsbonds', memory.ovsbonds, context),
      ...askNodes('addresses', memory.addresses, context, seldom),
      ...askNodes('corosync', memory.corosync, context, seldom),
      ...pingQueries(memory, context),
      ...askCards(memory, context),
    ];
  },
  readsEndpoint: (endpoint) =>
    endpoint === CLUSTER_STATUS ||
    isCardList(endpoint) ||
    Object.hasOwn(ANSWERS, nodeQuestion(endpoint)?.question ?? ''),
  record,
  assess,
};
