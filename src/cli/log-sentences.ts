/** This file writes the log for somebody at a terminal. Pipes, files and services get JSON. */

/** Turns a line of the log into a sentence with its time. Ordinary news is shown without its other fields. */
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
  if (level === INFO) return `${timeOfDay}  ${msg}`;
  const details = Object.entries(facts)
    .flatMap(([name, value]) => (isEvent(value) ? Object.entries(value) : [[name, value] as const]))
    .filter(([name]) => name !== 'level' && name !== 'says')
    .map(([name, value]) => `${name}: ${describeValue(value)}`);
  if (level < INFO) return `${timeOfDay}  ${[msg, ...details].join(', ')}`;
  const label = level < ERROR ? 'WARNING' : 'ERROR';
  return `${timeOfDay}  ${label}: ${[msg, ...details].join('\n            ')}`;
}

/** A chat adapter reports an event as an object, whose sentence is already the message of the line. */
const isEvent = (value: unknown): value is object => typeof value === 'object' && value !== null && 'says' in value;

/** pino's numbers for the two levels. */
const INFO = 30;
const ERROR = 50;

/** A failure says in two sentences what JSON says in ten fields. */
function describeValue(value: unknown): string {
  const { why, next } = (value ?? {}) as { why?: unknown; next?: unknown };
  if (typeof why === 'string') return typeof next === 'string' ? `${why}. Next: ${next}` : why;
  return typeof value === 'string' ? value : JSON.stringify(value);
}
