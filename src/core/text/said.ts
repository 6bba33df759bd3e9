import type { Moment, Part, Text } from '../card.ts';
import { DAY, HOUR, MINUTE, toSeconds } from '../time-units.ts';
import { dayNear, isSameDay, timeWithZone, zoneName } from './format.ts';

/** The text of a card may hold times and links besides words. This file builds such texts, and flattens them. */

/** This is a template tag: cardText`Open until ${moment}`. If all parts are words, the result is a plain string. */
export function said(literals: readonly string[], ...values: readonly (Text | Part | number)[]): Text {
  const parts = literals.flatMap((literal, index) => [literal, ...partsOf(values[index] ?? '')]);
  const merged: Part[] = [];
  for (const part of parts) {
    const last = merged.at(-1);
    if (typeof part === 'string' && typeof last === 'string') merged[merged.length - 1] = last + part;
    else if (part !== '') merged.push(part);
  }
  if (merged.every((part) => typeof part === 'string')) return merged.join('');
  return merged;
}

export function partsOf(text: Text | Part | number): readonly Part[] {
  if (typeof text !== 'object') return [String(text)];
  return Array.isArray(text) ? text : [text as Part];
}

/** Flattens a text for places where only words can stand. */
export function wordsOf(text: Text): string {
  return partsOf(text).map(partAsString).join('');
}

function partAsString(part: Part): string {
  if (typeof part === 'string') return part;
  if ('says' in part) return part.says;
  if (part.left === undefined) return part.text;
  return `${part.text} (${part.left})`;
}

/** Changes the words of a text, and leaves its times as they are. */
export function withWords(text: Text, change: (words: string) => string): Text {
  if (typeof text === 'string') return change(text);
  return text.map((part) => {
    if (typeof part === 'string') return change(part);
    if ('says' in part) return { ...part, says: change(part.says) };
    return part;
  });
}

/** The time reads `21:02 CET` on the day of `near`, and otherwise `Tue 21:02 CET` or `Tue 10 Nov 21:02 CET`. */
export function momentNear(at: number, near: number, zone: string): Moment {
  if (isSameDay(at, near, zone)) return { at, text: timeWithZone(at, zone) };
  return { at, text: `${dayNear(at, near, zone)} ${zoneName(at, zone)}` };
}

/** Gives the time at which something ends, and how much is left from `now` on. */
export function endMoment(at: number, now: number, zone: string): Moment {
  const moment = momentNear(at, now, zone);
  if (at > now) return { ...moment, left: describeTimeLeft(toSeconds(at - now)) };
  return moment;
}

const TIME_LEFT_BOUNDS = [
  ...[5, 10, 15, 30].map((minutes) => ({ seconds: minutes * MINUTE, label: `${minutes} min` })),
  ...[1, 2, 4, 8, 12, 24].map((hours) => ({ seconds: hours * HOUR, label: `${hours} h` })),
];

/** It names an upper bound, because messages stand for hours and are not edited every minute. */
function describeTimeLeft(secondsLeft: number): string {
  const bound = TIME_LEFT_BOUNDS.find(({ seconds }) => secondsLeft <= seconds);
  const label = bound?.label ?? `${Math.ceil(secondsLeft / DAY)} days`;
  return `less than ${label} left`;
}
