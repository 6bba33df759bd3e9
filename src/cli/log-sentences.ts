/** The log as somebody at a terminal reads it. Pipes, files and services get JSON. */

/** A line of the log, as a sentence with its time. What else it holds is shown only where something is wrong. */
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
  return `${timeOfDay}  ${level < ERROR ? 'WARNING' : 'ERROR'}: ${[msg, ...details].join('\n            ')}`;
}

/** What a chat adapter reports: its sentence is the message. */
const isEvent = (value: unknown): value is object => typeof value === 'object' && value !== null && 'says' in value;

/** Levels of pino. */
const WARNING = 40;
const ERROR = 50;

/** A failure says in two sentences what JSON says in ten fields. */
function describeValue(value: unknown): string {
  const { why, next } = (value ?? {}) as { why?: unknown; next?: unknown };
  if (typeof why === 'string') return typeof next === 'string' ? `${why}. Next: ${next}` : why;
  return typeof value === 'string' ? value : JSON.stringify(value);
}
