import type { Plan } from '../plan.ts';
import type { GuestAction } from './change.ts';

export type ChangeRisk = GuestAction['risk'];

const RISING: readonly string[] = ['routine', 'disruptive', 'destructive'] satisfies ChangeRisk[];

/** Only changes have a risk that can rise: what looks or controls is never below anything. */
export const isAbove = (risk: string, other: string): boolean =>
  RISING.includes(other) && RISING.indexOf(risk) > RISING.indexOf(other);

export const highestRisk = <R extends string>(own: R, effects: readonly GuestAction[]): R | ChangeRisk =>
  effects.reduce<R | ChangeRisk>((highest, { risk }) => (isAbove(risk, highest) ? risk : highest), own);

/** Risk follows the effect: that of the command, or a higher one of something that its plan does. */
export const riskOf = <R extends string>(own: R, { also = [], guests = [] }: Pick<Plan, 'also' | 'guests'>) =>
  highestRisk(own, [...also, ...guests.flatMap(({ actions }) => actions)]);
