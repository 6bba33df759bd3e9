import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { nodeProgram } from '../../../../adapters/ssh/agent/program.ts';

const LIB = join(import.meta.dirname, '../../../../adapters/ssh/agent/lib');
const MODULES = readdirSync(LIB, { recursive: true, encoding: 'utf8' })
  .filter((name) => name.endsWith('.pm'))
  .sort();

const folder = mkdtempSync(join(tmpdir(), 'bascule-modules-'));
afterAll(() => rmSync(folder, { recursive: true }));

const perl = (...argv: string[]): string[] =>
  execFileSync('perl', ['-T', ...argv], { encoding: 'utf8' })
    .split('\n')
    .filter(Boolean);
const CHECK = join(import.meta.dirname, 'imports.pl');

test('each module compiles alone, imports all that it uses and uses all that it imports', () => {
  expect(perl(CHECK, LIB, ...MODULES)).toEqual([]);
});

test.each([
  ['sub f { return fault() }', 'fault is neither defined nor imported'],
  ['our %TABLE = (run => \\&fault);', 'fault is neither defined nor imported'],
  ['use Bascule::Answers qw(fault);\nsub f { return "fault()" }', 'fault is imported and not used'],
  ['use Bascule::Settings qw($ROOT);\nour $ROOT = 1;', 'ROOT is both imported and defined'],
  ['use Bascule::Answers qw(nothing);', 'Bascule::Answers does not export nothing'],
  ['our @EXPORT_OK = qw(f);', 'f is exported and not defined'],
  ['sub f { return $ROOT }', 'Global symbol "$ROOT" requires explicit package name'],
  ['sub f { return POSIX::floor(1) }', 'POSIX is called and not loaded'],
  ['sub f { return $main::LOG->() }', 'main::LOG is reached without an import'],
])('that check finds the mistake in %j', (code, complaint) => {
  mkdirSync(join(folder, 'Bascule'), { recursive: true });
  const head = 'package Bascule::Wrong;\nuse strict;\nuse warnings;\nuse utf8;\n';
  writeFileSync(join(folder, 'Bascule/Wrong.pm'), `${head}${code}\n1;\n`);
  expect(perl(`-I${LIB}`, CHECK, folder, 'Bascule/Wrong.pm').join('\n')).toContain(complaint);
});

test('every export is imported somewhere', () => {
  const listed = (text: string, list: RegExp) =>
    [...text.matchAll(list)].flatMap(([, names = '']) => names.match(/\S+/g) ?? []);
  const imported = new Set(listed(nodeProgram(), /^use Bascule::\S+ qw\(([^)]*)\)/gm));
  const exported = MODULES.flatMap((name) =>
    listed(readFileSync(join(LIB, name), 'utf8'), /^our @EXPORT_OK = qw\(([^)]*)\)/gm),
  );
  expect(exported).toContain('fault');
  expect(exported.filter((name) => !imported.has(name))).toEqual([]);
});

test('the one file holds every module, and perl looks for none of them on the disk', () => {
  const program = join(folder, 'bascule-node');
  writeFileSync(program, nodeProgram());
  const script = `unshift @INC, sub { die "looked for $_[1]" if $_[1] =~ /^Bascule/; return };
    require '${program}'; print "$_\\n" for sort grep { /^Bascule/ } keys %INC`;
  expect(perl('-e', script)).toEqual(MODULES);
});

test('loaded as a library, the program has the subs that an upgrade calls by name', () => {
  const program = join(folder, 'library');
  writeFileSync(program, nodeProgram());
  const called = [...nodeProgram().matchAll(/calling_self\('(\w+)'/g)].map(([, name]) => name);
  expect(called).toHaveLength(2);
  const script = `require '${program}'; print "$_\\n" for grep { main->can($_) } qw(${called.join(' ')})`;
  expect(perl('-e', script)).toEqual(called);
});

test('a variable that one module localizes has that value in the others', () => {
  const script = `use Bascule::Guests::Config qw($KIND guest_label); { local $KIND = 'VM'; print guest_label(200), "\\n" }
    print guest_label(103)`;
  expect(perl(`-I${LIB}`, '-e', script)).toEqual(['VM 200', 'CT 103']);
});
