import type { Logger } from '@slack/bolt';
import type { AdapterEvent } from '../../src/core/log.ts';

/** A line of this log never holds tokens, signatures or response addresses. */
export type SlackLog = (event: AdapterEvent) => void;

/** This matches tokens, and the addresses that let anyone who has them write or listen in our name. */
const SECRETS = /\bx(?:ox[a-z]|app)-[\w-]+|\b(?:https|wss?):\/\/\S+/g;

const redact = (text: string): string => text.replace(SECRETS, '[hidden]');

export const redactedReason = (error: unknown): string =>
  redact(error instanceof Error ? error.message : String(error));

/** Passes on only Bolt's warnings and errors, since its debug lines print whole bodies. */
export function boltLogger(log: SlackLog): Logger {
  const logAt =
    (level: 'warn' | 'error') =>
    (first: unknown, ...rest: unknown[]) => {
      const says = [first, ...rest].map((part) => (part instanceof Error ? part.message : String(part))).join(' ');
      log({ level, says: redact(says) });
    };
  let level = 'warn' as ReturnType<Logger['getLevel']>;
  return {
    debug: () => undefined,
    info: () => undefined,
    warn: logAt('warn'),
    error: logAt('error'),
    setLevel: (newLevel) => {
      level = newLevel;
    },
    getLevel: () => level,
    setName: () => undefined,
  };
}
