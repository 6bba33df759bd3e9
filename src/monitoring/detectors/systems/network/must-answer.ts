import { count } from '../../../../core/text/format.ts';
import { MINUTE } from '../../../../core/time-units.ts';
import { someOf } from '../../guest-names.ts';
import { lastGood } from '../readings.ts';
import type { Scene } from '../system.ts';
import { type Findings, type NetworkMemory, newest, nodesOf } from './memory.ts';

/** Checks the addresses of `systems.mustAnswer`. Each is one trouble, however many nodes miss it. */
export function judgeMustAnswer(memory: NetworkMemory, context: Scene): Findings[] {
  const { nodes, limits } = context.world;
  const answers = lastGood(memory.pings, context);
  return Object.entries(limits.systems.mustAnswer).map(([name, address]) => {
    const subject = `${name} (${address})`;
    const pings = answers.flatMap(({ facts, ...source }) =>
      facts.filter((ping) => ping.address === address && !ping.from).map(({ result }) => ({ ...source, result })),
    );
    const asked = pings.filter(({ node, result }) => result !== 'ok' || nodes[node]?.online !== false);
    const recovery = [`${subject} must answer before the nodes start.`];
    if (asked.length === 0)
      return {
        troubles: [],
        lines: [],
        unknown: [`${subject}: no node has pinged it; that needs SSH access`],
        recovery,
      };
    const silent = asked.filter(({ result }) => result !== 'ok');

    const silentNodes = someOf(nodesOf(silent), 4);
    let trouble: Findings['troubles'][number] = {
      key: `network/address/${name}`,
      severity: 'warning',
      brief: 'Address UNREACHABLE',
      title: `Address UNREACHABLE: ${subject}`,
      means: [`No answer to ping from ${silentNodes}. The other nodes reach it.`],
      next: `check the network of ${silentNodes}.`,
      nodes: nodesOf(silent),
      parts: nodesOf(silent),
      seenAt: newest(silent),
      after: 2 * MINUTE,
      subject,
      over: `${subject} answers again`,
      nature: 'wire',
    };
    if (silent.length === asked.length) {
      const means = ['No node gets an answer to ping.'];
      trouble = { ...trouble, severity: 'error', means, next: `check power and network of ${name}.` };
    }
    const lines = [`${subject} answers ${asked.length - silent.length} of ${count(asked.length, 'node')}.`];
    return {
      troubles: silent.length > 0 ? [trouble] : [],
      proves: (key, about) => key === trouble.key && about.every((node) => nodesOf(asked).includes(node)),
      lines,
      recovery,
    };
  });
}
