import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { z } from 'zod';
import { nodeProgram } from '../../../../adapters/ssh/agent/program.ts';
import { releasedAgent } from '../../../../src/core/old-programs/releases.ts';
import { nodeProgramStep, nodeProgramUndo } from '../../../../src/core/operations/node-verb.ts';
import { isNodeCall, type Plan } from '../../../../src/core/plans/plan.ts';
import { nodeCall } from '../../../../src/core/verbs/call.ts';
import {
  changingVerb,
  isChangingVerb,
  isReadingVerb,
  isVerb,
  NODE_VERBS,
  parseVerbAnswer,
  VERB_NAMES,
  type VerbName,
} from '../../../../src/core/verbs/index.ts';
import { nextBootSchema } from '../../../../src/core/verbs/updates.ts';
import { recording, recordingNames } from './recordings.ts';

/** Holds the definitions of the verbs against what the compiler cannot see: the Perl, its answers and stored plans. */

const PRINT_TABLE = `
eval do { local $/; <STDIN> } or die $@;
print encode({ map {
    my ($verb, $args) = ($VERB{$_}, $VERB{$_}{args});
    $_ => { required => { map { $_ => flag($args->{$_}[1]) } keys %$args }, map { $_ => flag($verb->{$_}) } qw(changes probe vms) };
} keys %VERB });`;

const forEachVerb = (describe: (verb: VerbName) => unknown) =>
  Object.fromEntries(VERB_NAMES.map((verb) => [verb, describe(verb)]));

function requiredFields(verb: VerbName) {
  const fields = Object.entries(NODE_VERBS[verb].args);
  return Object.fromEntries(fields.map(([name, field]) => [name, !(field instanceof z.ZodOptional)]));
}

test('the Perl has the same verbs and fields, and agrees on which change something, have a probe and work in VMs', () => {
  const table = JSON.parse(execFileSync('perl', ['-e', PRINT_TABLE], { input: nodeProgram(), encoding: 'utf8' }));
  expect(
    forEachVerb((verb) => ({
      required: requiredFields(verb),
      changes: !isReadingVerb(verb),
      probe: isChangingVerb(verb),
      vms: NODE_VERBS[verb].rights.includes('vms'),
    })),
  ).toEqual(table);
  expect(isChangingVerb('toString')).toBe(false);
});

test('every key of the config of a node is a right that some verb names', () => {
  const keys = /%CONFIG_KEYS =[^(]*\(([^)]*)\)/.exec(nodeProgram())?.[1]?.trim().split(/\s+/);
  expect(new Set(['v', 'verbs', ...VERB_NAMES.flatMap((verb) => NODE_VERBS[verb].rights)])).toEqual(new Set(keys));
});

test('what the real node has accepted and answered fits the definitions', () => {
  const runs = recordingNames()
    .map(recording)
    .filter(({ request, answer }) => request.mode === 'run' && answer.ok);
  expect(runs.length).toBeGreaterThan(50);
  for (const {
    request: { verb, args },
    answer,
  } of runs) {
    if (!isVerb(verb)) throw new Error(`${verb} has no definition`);
    expect(z.strictObject(NODE_VERBS[verb].args).safeParse(args).error, verb).toBeUndefined();
    const parsed = args.boot ? nextBootSchema.safeParse(answer.result) : parseVerbAnswer(verb, answer.result);
    expect(parsed.error, verb).toBeUndefined();
  }
});

test('released and present plans have the arguments, probe and undo that their verbs define', () => {
  const read = (path: string) => readFileSync(join(import.meta.dirname, '../../..', path), 'utf8');
  const golden = readdirSync(join(import.meta.dirname, '../../../fixtures/golden/plans')).filter((name) =>
    name.endsWith('.json'),
  );
  const texts = [
    ...read('compatibility/plans-8.jsonl').trim().split('\n'),
    ...golden.map((name) => read(`fixtures/golden/plans/${name}`)),
  ];
  const steps = texts.flatMap((text) => (JSON.parse(text).plan as Plan).steps);
  expect(steps.filter(({ call }) => isNodeCall(call)).length).toBeGreaterThan(30);
  for (const { call, probe, undo = [] } of steps) {
    if (!isNodeCall(call)) continue;
    const verb = changingVerb(call.verb);
    expect(z.strictObject(verb.args).safeParse(call.args).error, call.verb).toBeUndefined();
    if ('asOperation' in verb.changes) expect(probe.kind).toBe(verb.changes.asOperation);
    for (const back of undo)
      expect('by' in verb.undo ? verb.undo.by : [], call.verb).toContain(
        isNodeCall(back.call) ? back.call.verb : 'api',
      );
  }
});

test.for([
  ['1.0.0', 20, '02e2b1d7a1ca8ae72f5115b595dfd3cff1d51850d68644b942ba57ec6bbde6a5'],
  ['1.2.0', 42, '01922c9fdc20dcfd957daccd9a03b55200accaa6465571a4318677491900155a'],
  ['1.6.0', 42, '639c4afba7d5d73be939e553c9b8b3da0c69219725033d344f0db72729ac5eb0'],
  ['1.7.0', 53, '02e094e479d582723893f159705478a87b75b61ef881aef3095a334bdf6857a1'],
  ['1.8.0', 54, '15f02eb49cd27e2f684653b33744520dbeb1b75f98245ea08ffaf90aeb1913f2'],
  ['1.9.0', 55, '1e3898c50ba540ceb91aa4a345a96ae3b270c2d78dede5ece1483104ac43941f'],
  ['1.10.0', 58, 'bdccfafd16a73ea59d8690cd6926947358271e86c4ad615e7deef06a0fd845e4'],
  ['1.11.0', 58, '20d91cbc45fd3f68e75171e749c3bdcf8861d384b151393bd1312d0bf2d5db3b'],
  ['1.11.1', 58, '42417e033eae4433994d575dfd5a5cf46020a3902a9419a4d6035684b124b3ca'],
  ['1.12.0', 58, '5323847fa7f9fe459f642877b74accb2623ee5c7f17b7ce6893554855cce8a32'],
  ['1.13.0', 58, '375b6e017b2db2c41d61532fd00b95d3614f5ee249ea222f057f4521e6ce13b9'],
  ['1.14.0', 59, '26dbc214598f3253a65cdd94be196c718adc72e35609aed55d5a7c71b4f6c014'],
  ['1.15.0', 59, '508db921447b89b3bc42f4bc49ed7df50eeddc773686cd6f79c16f06f5482cb2'],
  ['1.16.0', 59, '1f8da6112fcaeb75fa36c778489ea8221f4fbe401478b8930367d950939ff0c3'],
] as const)('the released program %s keeps its %i verbs', ([, count, sha256]) => {
  expect(releasedAgent(sha256)?.verbs).toHaveLength(count);
});

test('a call gets the time limit of its verb, and the compiler refuses what the definition does not have', () => {
  const place = { cluster: 'off', node: 'ovh1' };
  const args = { vmid: 103, user: 'bob', home: 'keep' } as const;
  const call = nodeCall({ ...place, type: 'qemu' }, 'ct.user.remove', { ...args, mac: undefined });
  expect(call).toStrictEqual({ ...place, verb: 'ct.user.remove', args, seconds: 300 });
  // @ts-expect-error The user is missing.
  nodeCall(place, 'ct.user.remove', { vmid: 103, home: 'keep' });
  // @ts-expect-error A verb that only reads is no step.
  nodeCall(place, 'ct.users', { vmid: 103 });
  // @ts-expect-error This verb has no undo.
  nodeProgramStep(call, { name: 'remove', says: 'Removing', undo: [nodeProgramUndo(call, 'Undoing')] });
});
