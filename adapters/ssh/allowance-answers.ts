import { z } from 'zod';
import type { CallResult } from '../../src/core/cluster.ts';
import { FailedWithResult, failure } from '../../src/core/failure.ts';
import { asText } from '../../src/core/json.ts';
import type { SiteScriptResult, UnitLog } from '../../src/core/node-allowances.ts';
import type { Json, NodeCall } from '../../src/core/plan.ts';
import { truncate, visibleLine } from '../../src/core/text/untrusted.ts';
import { maskPrintedEnd, maskScriptOutput } from './printed-lines.ts';

/** Reads the answers of `script.run`, `unit.restart` and `unit.log`, and what `hello` tells of their lists. */

const MAX_LINE_LENGTH = 1000;
const MAX_LINES = 1000;
const RESULT_LINES = 20;
const RESULT_LINE_LENGTH = 200;

const line = z.string().transform((value) => truncate(visibleLine(value), 500));
const count = z.number().int().nonnegative();
const output = z.object({ text: z.string(), bytes: count, cut: z.boolean() });

const argumentName = { name: z.string(), optional: z.boolean().optional() };
const allowedArgument = z.union([
  z.object({ ...argumentName, choices: z.array(z.string()) }),
  z.object({ ...argumentName, min: count, max: count }),
  z.object({ ...argumentName, pattern: z.string(), maxLength: count }),
]);

/** Every request waits for a `hello`, so lists that cannot be read must not make it fail. */
export const reportedAllowancesSchema = z
  .object({
    siteScripts: z.array(
      z.object({
        name: line,
        sha256: line,
        guests: z.array(line),
        node: z.boolean(),
        seconds: count,
        args: z.array(allowedArgument),
      }),
    ),
    units: z.array(z.object({ guests: z.array(line), restart: z.array(line), log: z.array(line) })),
    faults: z.array(line),
  })
  .catch({ siteScripts: [], units: [], faults: ['the node tells its lists in a form that cannot be read'] });

export const unitLogSchema = z.object({ output }).transform((answer): UnitLog => {
  const lines = maskPrintedEnd(answer.output).map((printed) => truncate(printed, MAX_LINE_LENGTH));
  return { lines, cut: answer.output.cut };
});

const PIECE_OF_LINE = new RegExp(`.{1,${MAX_LINE_LENGTH}}`, 'gsu');

/** The output of a script can be read nowhere else, so a long line is broken and not shortened. */
const breakLongLine = (printed: string): string[] => printed.match(PIECE_OF_LINE) ?? [''];

/** A change that the node carried out, and that ended badly. `log` is what it printed. */
export class EndedBadly extends FailedWithResult {
  readonly log: readonly string[];
  constructor(what: string, why: string, next: string, log: readonly string[] = [], result?: Json) {
    super(failure('refused', { what, why, next, sent: 'refused' }), result);
    this.log = log;
  }
}

const scriptEndSchema = z.object({
  sha256: line,
  /** `late`: it was ended at its time limit. `flood`: it was ended for printing too much. */
  end: z.enum(['exit', 'late', 'flood']),
  exit: z.number().int().nullable(),
  seconds: count,
  output,
});

function whyScriptFailed({ end, exit }: z.output<typeof scriptEndSchema>, { args }: NodeCall): string {
  const halfDone = 'and was ended with all that it had started. Its work may be half done';
  if (end === 'late') return `it still ran after ${asText(args['seconds'])} s, ${halfDone}`;
  if (end === 'flood') return `it printed more than 4 MiB, ${halfDone}`;
  return `it ended with exit code ${exit ?? 'unknown'}`;
}

export function readSiteScriptEnd(answer: Json, call: NodeCall): CallResult {
  const ended = scriptEndSchema.parse(answer);
  const { node, args } = call;
  const printed = maskScriptOutput({ ...ended.output, wasInterrupted: ended.end !== 'exit' });
  const pieces = printed.flatMap(breakLongLine);
  const kept = pieces.slice(-MAX_LINES);
  if (ended.output.cut || pieces.length > MAX_LINES) kept.unshift(`… only the end of ${ended.output.bytes} bytes`);
  const lastLines = printed.slice(-RESULT_LINES).map((text) => truncate(text, RESULT_LINE_LENGTH));
  const cut = ended.output.cut || printed.length > RESULT_LINES;
  const result: SiteScriptResult = { ...ended, output: kept, lastLines, cut };
  const log = call.isOutputPrivate ? [] : kept;
  if (ended.end !== 'exit' || ended.exit !== 0) {
    const place = args['vmid'] === undefined ? `on ${node}` : `in ${asText(args['vmid'])}`;
    const why = [whyScriptFailed(ended, call), ...(call.isOutputPrivate ? [] : lastLines.slice(-3))].join('\n');
    const next = call.isOutputPrivate ? 'read its output with script output' : 'read its output in the thread';
    throw new EndedBadly(`Script ${asText(args['name'])} FAILED ${place}`, why, next, log, result);
  }
  return { says: 'the script ended OK', log, result };
}

/** `why` is null if the unit is active. It holds nothing of the unit's log, which not everybody may read. */
const unitRestartSchema = z.object({ unit: line, active: z.boolean(), why: line.nullable() });

export function readUnitRestart(answer: Json, { args }: NodeCall): CallResult {
  const { unit, active, why } = unitRestartSchema.parse(answer);
  if (active) return { says: `${unit} is active` };
  const what = `${unit} in ${asText(args['vmid'])} is NOT active`;
  throw new EndedBadly(what, `${unit} is not active: ${why ?? 'the cause is unknown'}`, 'read the end of its log');
}
