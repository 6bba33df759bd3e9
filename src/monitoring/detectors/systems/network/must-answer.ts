import { count } from '../../../../core/text/format.ts';
import { someOf } from '../../guest-names.ts';
import { lastGood } from '../readings.ts';
import type { Scene } from '../system.ts';
import { type Findings, type NetworkMemory, newest, nodesOf } from './memory.ts';

/** The addresses of `systems.mustAnswer`: one trouble for each, however many nodes miss it. */
export function judgeMustAnswer(memory: NetworkMemory, scene: Scene): Findings[] {
  const { nodes, limits } = scene.world;
  const answers = lastGood(memory.pings, scene);
  return Object.entries(limits.systems.mustAnswer).map(([name, address]) => {
    const subject = `${name} (${address})`;
    const all = answers.flatMap(({ facts, ...seen }) =>
      facts.filter((one) => one.address === address && !one.from).map(({ result }) => ({ ...seen, result })),
    );
    const asked = all.filter(({ node, result }) => result !== 'ok' || nodes[node]?.online !== false);
    const recovery = [`${subject} must answer before the nodes start.`];
    if (asked.length === 0)
      return {
        troubles: [],
        lines: [],
        unknown: [`${subject}: no node has pinged it; that needs SSH access`],
        recovery,
      };
    const silent = asked.filter(({ result }) => result !== 'ok');
    const isAll = silent.length === asked.length;
    const who = someOf(nodesOf(silent), 4);
    const trouble = {
      key: `network/address/${name}`,
      severity: isAll ? 'error' : 'warning',
      brief: 'Address UNREACHABLE',
      title: `Address UNREACHABLE: ${subject}`,
      means: [isAll ? 'No node gets an answer to ping.' : `No answer to ping from ${who}. The other nodes reach it.`],
      next: isAll ? `check power and network of ${name}.` : `check the network of ${who}.`,
      nodes: nodesOf(silent),
      parts: nodesOf(silent),
      seenAt: newest(silent),
      after: 120,
      subject,
      over: `${subject} answers again`,
      nature: 'wire',
    } as const;
    const lines = [`${subject} answers ${asked.length - silent.length} of ${count(asked.length, 'node')}.`];
    return {
      troubles: silent.length > 0 ? [trouble] : [],
      proves: (key, about) => key === trouble.key && about.every((node) => nodesOf(asked).includes(node)),
      lines,
      recovery,
    };
  });
}
