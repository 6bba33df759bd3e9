import { z } from 'zod';
import { howToInspectBackup, unitsIfOnlyTheyFailed } from '../../src/core/backup-check.ts';
import type { CallResult } from '../../src/core/cluster.ts';
import { Failed, failure } from '../../src/core/failure.ts';
import { asText } from '../../src/core/json.ts';
import type { Json, NodeCall } from '../../src/core/plan.ts';
import { countOf } from '../../src/core/text/format.ts';
import { SecretMasker } from '../../src/core/text/mask-secrets.ts';
import { truncate, visibleLine } from '../../src/core/text/untrusted.ts';
import { readSiteScriptEnd, readUnitRestart } from './allowance-answers.ts';
import { maskScriptOutput } from './printed-lines.ts';

/** Turns the node program's answer to each verb that changes something (agent/README.md) into the result of a step. */

/** A text that people see on one line is cut to this length. */
const MAX_LINE_LENGTH = 1000;
/** So many lines of a script's output are kept. The node program sends the last 16 KiB of it. */
const MAX_LINES = 1000;
const text = z.string().transform((value) => truncate(visibleLine(value), MAX_LINE_LENGTH));
const count = z.number().int().nonnegative();
const changed = z.boolean();
/** A time in epoch seconds, up to the end of the year 9999. */
const time = z.number().nonnegative().max(253_402_300_799);

type Reader = (answer: Json, call: NodeCall) => CallResult;

const reader =
  <S extends z.ZodType>(schema: S, describe: (answer: z.output<S>, call: NodeCall) => CallResult): Reader =>
  (answer, call) =>
    describe(schema.parse(answer), call);

/** The step changed nothing, because all was as it should be. */
const unchanged = (says: string): CallResult => ({ says, already: true });

function alreadyUnless(changed: boolean): Pick<CallResult, 'already'> {
  return changed ? {} : { already: true };
}

const scriptOutput = z.object({ text: z.string(), bytes: count, cut: z.boolean() });

const keysSet = reader(z.object({ changed, lines: count, troubles: z.array(text).default([]) }), (answer) => ({
  says: [`${countOf(answer.lines, 'key line')} in place`, ...answer.troubles].join('; '),
  ...alreadyUnless(answer.changed),
}));

// `changed` is not read: it is false only when this very run restored the file before.
const fileRestored = reader(
  z.object({ restored: text, kept: text.nullish(), undoUntil: time, left: text.nullish() }),
  ({ restored, kept, undoUntil, left }) => {
    let says = `restored as ${restored}`;
    if (kept) says += `; the old one is now ${kept}`;
    if (left) says += `; the empty folder ${left} stayed`;
    return { says, result: { restored, kept: kept ?? null, undoUntil } };
  },
);

const guestMoved = reader(z.object({ node: text, changed }), (answer) => ({
  says: `it belongs to ${answer.node} now`,
  ...alreadyUnless(answer.changed),
}));

const HA_VERBS = ['ha.add', 'ha.set', 'ha.remove', 'ha.rule', 'ha.group'];
const haChanged = reader(z.object({ id: text, changed }), ({ id, changed }) => {
  if (!changed) return unchanged(`HA has it so: ${id}`);
  return { says: `HA was told: ${id}` };
});

const evidenceReader = reader(z.object({ evidence: text, changed }), ({ evidence, changed }) => ({
  says: evidence,
  ...alreadyUnless(changed),
}));

const readers: Readonly<Record<string, Reader>> = {
  'ct.user.ensure': reader(z.object({ made: z.boolean(), sudo: z.boolean(), changed }), ({ made, sudo, changed }) => {
    const account = made ? 'account added' : 'account exists';
    const rights = sudo ? 'with sudo' : 'without sudo';
    return { says: `${account}, ${rights}`, ...alreadyUnless(changed) };
  }),
  'ct.user.remove': reader(z.object({ removed: z.boolean(), home: z.string(), changed }), (answer) => {
    const home = answer.home === 'remove' ? 'removed' : 'kept';
    const says = answer.removed ? `account removed, home ${home}` : 'no such account';
    return { says, ...alreadyUnless(answer.changed) };
  }),
  'ct.ssh.prepare': reader(
    z.object({ installed: z.array(text), port: count, doubts: z.array(text), changed }),
    ({ installed, port, doubts, changed }) => ({
      says: `installed ${installed.join(', ') || 'nothing'}; sshd listens on port ${port}`,
      result: { sshPort: port, doubts },
      ...alreadyUnless(changed),
    }),
  ),
  'ct.keys.set': keysSet,
  'jump.keys.set': keysSet,
  'ct.features': reader(
    z.object({ features: text, restart: z.boolean(), changed }),
    ({ features, restart, changed }) => {
      let says = `features: ${features || '(none)'}`;
      if (restart) says += ', from its next start on';
      return { says, result: { features, restart }, ...alreadyUnless(changed) };
    },
  ),
  'ct.quota': reader(z.object({ disk: text, mib: count, changed }), ({ disk, mib, changed }) => ({
    says: `${disk} has ${mib} MiB`,
    ...alreadyUnless(changed),
  })),
  'proxy.site': reader(z.object({ domain: text, https: z.boolean(), changed }), ({ domain, https }) => {
    const protocol = https ? 'with https' : 'over http';
    return { says: `nginx serves ${domain} ${protocol}` };
  }),
  'proxy.certificate': reader(z.object({ domain: text, changed }), ({ domain, changed }) => {
    if (!changed) return unchanged(`${domain} has its certificate`);
    return { says: `${domain} has a certificate` };
  }),
  'proxy.remove': reader(z.object({ domain: text, changed }), ({ domain, changed }) => {
    if (!changed) return unchanged(`${domain} was not there`);
    return { says: `nginx no longer serves ${domain}` };
  }),
  'ct.unlock': evidenceReader,
  'vm.discard': evidenceReader,
  'ct.detach': reader(z.object({ removed: z.array(text), changed }), ({ removed, changed }) => {
    if (!changed) return unchanged('nothing of the node was in it');
    return { says: `removed from it: ${removed.join(', ')}` };
  }),
  'ct.ports': reader(z.object({ ports: z.array(count) }), ({ ports }) => ({
    says: `it listens on ${ports.join(', ')}`,
  })),
  'node.maintenance': reader(z.object({ on: z.boolean(), changed }), ({ on, changed }) => {
    const state = on ? 'on' : 'off';
    if (!changed) return unchanged(`maintenance mode is already ${state}`);
    return { says: `maintenance mode ordered ${state}` };
  }),
  'ceph.noout': reader(z.object({ on: z.boolean(), changed }), ({ on, changed }) => {
    const state = on ? 'set' : 'unset';
    if (!changed) return unchanged(`noout was already ${state}`);
    return { says: `noout is now ${state}` };
  }),
  'backup.cover': reader(z.object({ job: text, changed }), ({ job, changed }) => {
    if (!changed) return unchanged(`backup job ${job} was so already`);
    return { says: `backup job ${job} changed` };
  }),
  'backup.add': reader(z.object({ job: text, changed }), ({ job }) => ({ says: `backup job ${job} exists` })),
  'backup.remove': reader(z.object({ job: text, changed }), ({ job }) => ({ says: `backup job ${job} is gone` })),
  'backup.schedule': reader(z.object({ job: text, changed }), ({ job, changed }) => {
    if (!changed) return unchanged(`backup job ${job} had that schedule already`);
    return { says: `backup job ${job} has its new schedule` };
  }),
  'backup.retention': reader(z.object({ job: text, keep: text, changed }), ({ job, keep, changed }) => {
    if (!changed) return unchanged(`backup job ${job} already kept ${keep}`);
    return { says: `backup job ${job} now keeps ${keep}` };
  }),
  ...Object.fromEntries(HA_VERBS.map((verb) => [verb, haChanged])),
  'ct.script': reader(
    z.object({
      sha256: text,
      exit: z.number().int(),
      unready: text.nullish(),
      stdout: scriptOutput,
      stderr: scriptOutput,
    }),
    describeScriptEnd,
  ),
  // apt has only begun. The step learns of its end from the probe (update-probe.ts).
  'update.install': reader(z.object({ installs: count, removes: count, logFile: text }), (answer) => ({
    says: `${countOf(answer.installs + answer.removes, 'package')}; the log is ${answer.logFile}`,
  })),
  'script.run': readSiteScriptEnd,
  'unit.restart': readUnitRestart,
  'guest.adopt': guestMoved,
  'guest.return': guestMoved,
  'file.restore': fileRestored,
  'file.unpack': fileRestored,
  'file.undo': reader(
    z.object({ changed, back: text.nullish(), aside: text.nullish() }),
    ({ changed, back, aside }) => {
      const result = { back: back ?? null, aside: aside ?? null };
      if (!changed) return { says: 'it was undone before', result, already: true };
      let says = `the restored one is now ${aside ?? 'put aside'}`;
      if (back) says += `, and ${back} is back`;
      return { says, result };
    },
  ),
};

/** These verbs change nothing when they are repeated, and they finish what was half done. */
const REPEATABLE: ReadonlySet<string> = new Set([
  'ct.ssh.prepare',
  'ct.user.ensure',
  'ct.user.remove',
  'ct.keys.set',
  'jump.keys.set',
  'ct.features',
  'ct.quota',
  'ct.unlock',
  'vm.discard',
  'ct.detach',
  'ct.ports',
  'node.maintenance',
  'ceph.noout',
  'guest.adopt',
  'guest.return',
  'backup.cover',
  'backup.retention',
  'backup.add',
  'backup.remove',
  'backup.schedule',
  'proxy.site',
  'proxy.certificate',
  'proxy.remove',
  ...HA_VERBS,
]);

export const isChangingVerb = (verb: string): boolean => Object.hasOwn(readers, verb);
export const isRepeatableVerb = (verb: string): boolean => REPEATABLE.has(verb);

/** Throws Failed in-doubt for an answer that cannot be read: something was done, and we do not know what. */
export function readChangeAnswer(answer: Json, call: NodeCall): CallResult {
  const { verb, node } = call;
  const read = readers[verb];
  if (!read) throw new Error(`there is no reader for the answer to ${verb}`);
  try {
    return read(answer, call);
  } catch (error) {
    if (!(error instanceof z.ZodError)) throw error;
    const [issue] = error.issues;
    throw new Failed(
      failure('in-doubt', {
        what: `Done on ${node}, details unknown: ${verb}`,
        why: `its answer cannot be read: ${issue?.path.join('.') ?? ''}: ${issue?.message ?? 'it has an unknown form'}`,
        next: 'check the result on the node, then install bascule-node again: bascule setup node',
        sent: 'unknown',
      }),
      { cause: error },
    );
  }
}

interface ScriptEnd {
  readonly sha256: string;
  readonly exit: number;
  /** What the container still lacked when the script began. */
  readonly unready?: string | null | undefined;
  readonly stdout: z.output<typeof scriptOutput>;
  readonly stderr: z.output<typeof scriptOutput>;
}

/** A script that ended badly, with what it printed. */
export class ScriptFailed extends Failed {
  readonly log: readonly string[];
  constructor({ node, args, original }: NodeCall, exit: number, note: string, log: readonly string[]) {
    const lastLines = log.slice(-3).join('\n');
    super(
      failure('refused', {
        what: `Setup script FAILED in CT ${asText(args['vmid'])} on ${node}`,
        why: `it ended with exit code ${exit}${note}${lastLines && `:\n${lastLines}`}`,
        next: original
          ? howToInspectBackup(original.vmid)
          : 'read its output in the thread, then check inside the container',
        sent: 'refused',
      }),
    );
    this.log = log;
  }
}

function describeScriptEnd({ sha256, exit, unready, stdout, stderr }: ScriptEnd, call: NodeCall): CallResult {
  const masker = new SecretMasker();
  const log = [...outputLines(stdout, masker), ...outputLines(stderr, masker, 'on standard error:')];
  const failedUnits = call.original && exit === 1 && !stderr.cut ? unitsIfOnlyTheyFailed(stderr.text) : [];
  // The run goes on to compare these with the original.
  if (failedUnits.length > 0) return { log, result: { sha256, exit, failedUnits } };
  // The check of a copy needs no network, and waits for the start by itself.
  const note = unready && !call.original ? `; begun although after a minute ${unready}` : '';
  if (exit !== 0) throw new ScriptFailed(call, exit, note, log);
  return { says: `the script ended OK${note}`, log, result: { sha256, exit } };
}

function outputLines(output: z.output<typeof scriptOutput>, masker: SecretMasker, heading?: string): readonly string[] {
  if (output.text === '') return [];
  const printed = maskScriptOutput(output, masker);
  const lines: string[] = [];
  if (heading) lines.push(heading);
  if (output.cut || printed.length > MAX_LINES) lines.push(`… only the end of ${output.bytes} bytes`);
  for (const line of printed.slice(-MAX_LINES)) lines.push(truncate(line, MAX_LINE_LENGTH));
  return lines;
}
