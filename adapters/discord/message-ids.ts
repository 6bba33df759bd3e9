import { createHash } from 'node:crypto';
import { NONCE_MAX } from './limits.ts';

const MARK_LENGTH = 12;

const sha256 = (key: string): string => createHash('sha256').update(key).digest('hex');

/** Lets Discord refuse a second message for the same key for a few minutes (test/support/oracles/limits.json, discord.141). */
export const nonceOf = (key: string): string => sha256(key).slice(0, NONCE_MAX);

/**
 * The footer of a message carries this mark of its key. Discord does not give a nonce back later, so a message from
 * before a restart is found by its mark. With 48 bits, no two messages of a channel share one by chance.
 */
export const footerMarkOf = (key: string): string => sha256(key).slice(0, MARK_LENGTH);
