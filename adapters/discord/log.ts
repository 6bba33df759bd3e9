/** A line for the log. It never holds tokens, URLs or what people wrote. */
export interface DiscordEvent {
  readonly level: 'info' | 'warn' | 'error';
  readonly says: string;
  readonly [fact: string]: unknown;
}

export type DiscordLog = (event: DiscordEvent) => void;
