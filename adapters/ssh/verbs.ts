import { z } from 'zod';
import type { Answer } from '../../src/core/cluster.ts';
import { Failed, failure } from '../../src/core/failure.ts';
import { asText } from '../../src/core/json.ts';
import type { Json, NodeCall } from '../../src/core/plan.ts';
import { Masker } from '../../src/core/text/mask-secrets.ts';
import { cut, visible, visibleBlock } from '../../src/core/text/untrusted.ts';

/** What bascule-node answers to each verb that changes something (agent/README.md), in the words of a step. */

/** Of a text in an answer that people see on one line. */
const LINE = 1000;
/** Of what a script printed; the helper sends 16 KiB of it. */
const LINES = 1000;
const text = z.string().transform((value) => cut(visible(value), LINE));
const count = z.number().int().nonnegative();
const changed = z.boolean();
/** Epoch seconds that a calendar knows. */
const time = z.number().nonnegative().max(253_402_300_799);

type Reader = (answer: Json, call: NodeCall) => Answer;

const reader =
  <S extends z.ZodType>(schema: S, tell: (told: z.output<S>, call: NodeCall) => Answer): Reader =>
  (answer, call) =>
    tell(schema.parse(answer), call);

const output = z.object({ text: z.string(), bytes: count, cut: z.boolean() });
const keys = reader(z.object({ changed, lines: count, troubles: z.array(text).default([]) }), (told) => ({
  says: [`${told.lines} ${told.lines === 1 ? 'key line' : 'key lines'} in place`, ...told.troubles].join('; '),
  ...alreadyUnless(told.changed),
}));

// Not changed means: this very run restored it before.
const restored = reader(
  z.object({ restored: text, kept: text.nullish(), undoUntil: time, left: text.nullish() }),
  ({ restored, kept, undoUntil, left }) => ({
    says: `restored as ${restored}${kept ? `; the old one is now ${kept}` : ''}${left ? `; the empty folder ${left} stayed` : ''}`,
    result: { restored, kept: kept ?? null, undoUntil },
  }),
);

const belongs = reader(z.object({ node: text, changed }), (told) => ({
  says: `it belongs to ${told.node} now`,
  ...alreadyUnless(told.changed),
}));

const HA_VERBS = ['ha.add', 'ha.set', 'ha.remove', 'ha.rule', 'ha.group'];
const ha = reader(z.object({ id: text, changed }), (told) => ({
  says: told.changed ? `HA was told: ${told.id}` : `HA has it so: ${told.id}`,
  ...alreadyUnless(told.changed),
}));

const readers: Readonly<Record<string, Reader>> = {
  'ct.user.ensure': reader(z.object({ made: z.boolean(), sudo: z.boolean(), changed }), (told) => ({
    says: `account ${told.made ? 'added' : 'exists'}, ${told.sudo ? 'with' : 'without'} sudo`,
    ...alreadyUnless(told.changed),
  })),
  'ct.user.remove': reader(z.object({ removed: z.boolean(), home: z.string(), changed }), (told) => ({
    says: told.removed ? `account removed, home ${told.home === 'remove' ? 'removed' : 'kept'}` : 'no such account',
    ...alreadyUnless(told.changed),
  })),
  'ct.keys.set': keys,
  'jump.keys.set': keys,
  'ct.features': reader(z.object({ features: text, restart: z.boolean(), changed }), (told) => ({
    says: `features: ${told.features || '(none)'}${told.restart ? ', from its next start on' : ''}`,
    result: { features: told.features, restart: told.restart },
    ...alreadyUnless(told.changed),
  })),
  'ct.quota': reader(z.object({ disk: text, mib: count, changed }), ({ disk, mib, changed: smaller }) => ({
    says: `${disk} has ${mib} MiB`,
    ...alreadyUnless(smaller),
  })),
  'proxy.site': reader(z.object({ domain: text, https: z.boolean(), changed }), ({ domain, https }) => ({
    says: `nginx serves ${domain} ${https ? 'with https' : 'over http'}`,
  })),
  'proxy.certificate': reader(z.object({ domain: text, changed }), ({ domain, changed: isNew }) => ({
    says: `${domain} has ${isNew ? 'a' : 'its'} certificate`,
    ...alreadyUnless(isNew),
  })),
  'proxy.remove': reader(z.object({ domain: text, changed }), ({ domain, changed: gone }) => ({
    says: gone ? `nginx no longer serves ${domain}` : `${domain} was not there`,
    ...alreadyUnless(gone),
  })),
  'ct.unlock': reader(z.object({ evidence: text, changed }), (told) => ({
    says: told.evidence,
    ...alreadyUnless(told.changed),
  })),
  'ct.detach': reader(z.object({ removed: z.array(text), changed }), (told) => ({
    says: told.changed ? `removed from it: ${told.removed.join(', ')}` : 'nothing of the node was in it',
    ...alreadyUnless(told.changed),
  })),
  'ct.ports': reader(z.object({ ports: z.array(count) }), ({ ports }) => ({
    says: `it listens on ${ports.join(', ')}`,
  })),
  'node.maintenance': reader(z.object({ on: z.boolean(), changed }), ({ on, changed: ordered }) => ({
    says: `maintenance mode ${ordered ? 'ordered' : 'is already'} ${on ? 'on' : 'off'}`,
    ...alreadyUnless(ordered),
  })),
  'ceph.noout': reader(z.object({ on: z.boolean(), changed }), ({ on, changed: isNew }) => ({
    says: `noout ${isNew ? 'is now' : 'was already'} ${on ? 'set' : 'unset'}`,
    ...alreadyUnless(isNew),
  })),
  'backup.cover': reader(z.object({ job: text, changed }), ({ job, changed: isNew }) => ({
    says: `backup job ${job} ${isNew ? 'changed' : 'was so already'}`,
    ...alreadyUnless(isNew),
  })),
  'backup.retention': reader(z.object({ job: text, keep: text, changed }), ({ job, keep, changed: isNew }) => ({
    says: `backup job ${job} ${isNew ? 'now keeps' : 'already kept'} ${keep}`,
    ...alreadyUnless(isNew),
  })),
  ...Object.fromEntries(HA_VERBS.map((verb) => [verb, ha])),
  'ct.script': reader(
    z.object({ sha256: text, exit: z.number().int(), unready: text.nullish(), stdout: output, stderr: output }),
    scriptEnded,
  ),
  'guest.adopt': belongs,
  'guest.return': belongs,
  'file.restore': restored,
  'file.unpack': restored,
  'file.undo': reader(
    z.object({ changed, back: text.nullish(), aside: text.nullish() }),
    ({ changed: moved, back, aside }) => ({
      says: moved
        ? `the restored one is now ${aside ?? 'put aside'}${back ? `, and ${back} is back` : ''}`
        : 'it was undone before',
      result: { back: back ?? null, aside: aside ?? null },
      ...alreadyUnless(moved),
    }),
  ),
};

/** Verbs that change nothing when they are repeated, and bring to its end what was half done. */
const REPEATABLE: ReadonlySet<string> = new Set([
  'ct.user.ensure',
  'ct.user.remove',
  'ct.keys.set',
  'jump.keys.set',
  'ct.features',
  'ct.quota',
  'ct.unlock',
  'ct.detach',
  'ct.ports',
  'node.maintenance',
  'ceph.noout',
  'guest.adopt',
  'guest.return',
  'backup.cover',
  'backup.retention',
  'proxy.site',
  'proxy.certificate',
  'proxy.remove',
  ...HA_VERBS,
]);

export const isChange = (verb: string): boolean => Object.hasOwn(readers, verb);
export const isRepeatable = (verb: string): boolean => REPEATABLE.has(verb);

function alreadyUnless(changed: boolean): Pick<Answer, 'already'> {
  return changed ? {} : { already: true };
}

/** Throws Failed in-doubt for an answer that cannot be read: something was done, but what? */
export function readAnswer(answer: Json, call: NodeCall): Answer {
  const { verb, node } = call;
  try {
    return readers[verb]!(answer, call);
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
  /** What the container still missed when the script began. */
  readonly unready?: string | null | undefined;
  readonly stdout: z.output<typeof output>;
  readonly stderr: z.output<typeof output>;
}

/** A script that ended badly, with what it printed. */
export class ScriptFailed extends Failed {
  readonly log: readonly string[];
  constructor({ node, args }: NodeCall, exit: number, begun: string, log: readonly string[]) {
    const last = log.slice(-3).join('\n');
    super(
      failure('refused', {
        what: `Setup script FAILED in CT ${asText(args['vmid'])} on ${node}`,
        why: `it ended with exit code ${exit}${begun}${last && `:\n${last}`}`,
        next: 'read its output in the thread, then check inside the container',
        sent: 'refused',
      }),
    );
    this.log = log;
  }
}

function scriptEnded({ sha256, exit, unready, stdout, stderr }: ScriptEnd, call: NodeCall): Answer {
  const masker = new Masker();
  const log = [...lines(stdout, masker), ...lines(stderr, masker, 'on standard error:')];
  const begun = unready ? `; begun although after a minute ${unready}` : '';
  if (exit !== 0) throw new ScriptFailed(call, exit, begun, log);
  return { says: `the script ended OK${begun}`, log, result: { sha256, exit } };
}

/** Masked here, before anything is kept: from here they go into journal, audit, card and thread. */
function lines(
  { text: printed, bytes, cut: short }: z.output<typeof output>,
  masker: Masker,
  head?: string,
): readonly string[] {
  if (printed === '') return [];
  const all = visibleBlock(masker.mask(printed)).trimEnd().split('\n');
  return [
    ...(head ? [head] : []),
    ...(short || all.length > LINES ? [`… only the end of ${bytes} bytes`] : []),
    ...all.slice(-LINES).map((line) => cut(line, LINE)),
  ];
}
