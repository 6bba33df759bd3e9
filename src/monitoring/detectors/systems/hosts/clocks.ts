import { z } from 'zod';
import { duration } from '../../../../core/text/format.ts';
import type { Reading } from '../readings.ts';
import type { Trouble } from '../system.ts';

/** The clock of a node as its chrony sees it: the API knows whole seconds only. */

export const clockSchema = z.union([
  z.object({ state: z.literal('synchronised'), offset: z.number() }),
  z.object({ state: z.enum(['unsynchronised', 'stopped']) }),
]);
export type NodeClock = z.output<typeof clockSchema>;

/** Seconds: what Ceph's monitors bear, and for how long chrony may try. */
const OFF = 0.05;
const OFF_FOR = 600;

export const isRight = (clock: NodeClock): boolean => clock.state === 'synchronised' && Math.abs(clock.offset) <= OFF;

export function clockWords(clock: NodeClock): string {
  if (clock.state !== 'synchronised') return clock.state === 'stopped' ? 'chrony is silent' : 'no time server';
  const off = Math.abs(clock.offset);
  return isRight(clock) ? 'OK' : `${off < 2 ? `${Math.round(off * 1000)} ms` : duration(off)} off`;
}

export function clockTroubles(node: string, { good }: Reading<NodeClock> = {}): Trouble[] {
  if (!good || isRight(good.facts)) return [];
  const { state } = good.facts;
  const how = {
    synchronised: `It is ${clockWords(good.facts)}.`,
    unsynchronised: 'Chrony has no time server that it can use.',
    stopped: 'Chrony does not answer.',
  };
  return [
    {
      key: `nodes/${node}/clock`,
      severity: 'warning',
      title: `Clock ${state === 'synchronised' ? 'WRONG' : 'NOT synchronised'} on ${node}`,
      means: [`${how[state]} Ceph, logins and schedules need clocks that agree.`],
      next: `check that chrony runs on ${node} and reaches its time servers (UDP port 123).`,
      commands: [state === 'stopped' ? 'systemctl status chrony' : 'chronyc -n sources'],
      nodes: [node],
      seenAt: good.at,
      after: OFF_FOR,
      subject: `clock of ${node}`,
      over: `The clock of ${node} is right again`,
    },
  ];
}
