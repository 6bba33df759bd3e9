/** This file writes the log for somebody at a terminal. Pipes, files and services get JSON. */

/** Turns a line of the log into a sentence with its time. Its other fields are shown only when something is wrong. */
export function logSentence(line: string): string {
  const {
    level,
    time,
    msg,
    config: _config,
    ...facts
  } = JSON.parse(line) as {
    level: number;
    time: number;
    msg: string;
    config?: string;
  };
  const timeOfDay = new Date(time).toTimeString().slice(0, 8);
  if (level < WARNING) return `${timeOfDay}  ${msg}`;
  const details = Object.entries(facts)
    .flatMap(([name, value]) => (isEvent(value) ? Object.entries(value) : [[name, value] as const]))
    .filter(([name]) => name !== 'level' && name !== 'says')
    .map(([name, value]) => `${name}: ${describeValue(value)}`);
  const label = level < ERROR ? 'WARNING' : 'ERROR';
  return `${timeOfDay}  ${label}: ${[msg, ...details].join('\n            ')}`;
}

/** A chat adapter reports an event as an object, whose sentence is already the message of the line. */
const isEvent = (value: unknown): value is object => typeof value === 'object' && value !== null && 'says' in value;

/** These are pino's numbers for the two levels. */
const WARNING = 40;
const ERROR = 50;

/** A failure says in two sentences what JSON says in ten fields. */
function describeValue(value: unknown): string {
  const { why, next } = (value ?? {}) as { why?: unknown; next?: unknown };
  if (typeof why === 'string') return typeof next === 'string' ? `${why}. Next: ${next}` : why;
  return typeof value === 'string' ? value : JSON.stringify(value);
}
