import type { AdapterEvent } from '../../src/core/log.ts';

/** A line of this log never holds tokens, URLs or what people wrote. */
export type DiscordLog = (event: AdapterEvent) => void;
