import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { hostNameFindings } from '../../../../src/cli/doctor/docker.ts';
import { howToStart } from '../../../../src/cli/how-to-call.ts';
import { read, root } from '../../../integration/manual/pages.ts';

/** The two scripts that are `bascule` with Docker run in a copy of their places, with stand-ins for what they call. */

const place = realpathSync(mkdtempSync(join(tmpdir(), 'bascule-docker-')));
afterAll(() => rmSync(place, { recursive: true }));
for (const folder of ['path', 'data']) mkdirSync(join(place, folder));
for (const script of ['bascule-compose', 'bascule-image']) {
  cpSync(join(root, 'bin', script), join(place, 'app/bin', script));
  symlinkSync(join(place, 'app/bin', script), join(place, 'path', script));
}
const REPORT_CALL = '#!/bin/sh\nprintf "%s|" "$(pwd -P)" "$@"\nif [ -t 0 ]; then echo keyboard; fi\n';
for (const program of ['docker', 'node']) writeFileSync(join(place, 'path', program), REPORT_CALL, { mode: 0o755 });

function output(cwd: string, program: string, ...args: string[]): string {
  const env = { PATH: `${join(place, 'path')}:/usr/bin:/bin` };
  return execFileSync(program, args, { cwd, env, encoding: 'utf8' }).replaceAll(place, '').trim();
}

describe('bascule on the host', () => {
  const atTerminal = (line: string) => output('/', 'script', '-qec', line, '/dev/null');
  const hasTerminal = process.platform === 'linux' && existsSync('/usr/bin/script');

  test('bascule-compose runs a new container from any folder, and keeps an argument with a blank whole', () => {
    expect(output('/', 'bascule-compose', 'setup', 'pve', '--for', 'ct start')).toBe(
      '/app|compose|run|--rm|-T|bascule|setup|pve|--for|ct start|',
    );
  });

  test.runIf(hasTerminal)('gives init the terminal', () => {
    expect(atTerminal('bascule-compose init')).toBe('/app|compose|run|--rm|bascule|init|keyboard');
  });

  test.runIf(hasTerminal)('pipes a script without a terminal, and leaves the keyboard to ssh', () => {
    expect(atTerminal('bascule-compose setup node | cat')).toBe('/app|compose|run|--rm|-T|bascule|setup|node|');
  });
});

test('bascule in the Docker image works in /data, unless another folder was chosen', () => {
  expect(output(join(place, 'app'), 'bascule-image', 'backup', 'a b.gz')).toBe(
    '/data|/app/bin/bascule.cjs|backup|a b.gz|',
  );
  expect(output('/', 'bascule-image', 'doctor')).toBe('/|/app/bin/bascule.cjs|doctor|');
});

test('--uts=host gives a Docker container the name of its host, and doctor warns where it has a random one', () => {
  const env = { container: 'docker' };
  expect(parse(read('compose.yaml')).services.bascule.uts).toBe('host');
  expect(howToStart(env)).toContain('--uts=host');
  expect(hostNameFindings('3f2a9c01b7de', env)).toMatchObject([{ state: 'warning' }]);
  expect([...hostNameFindings('wiki', env), ...hostNameFindings('3f2a9c01b7de', {})]).toEqual([]);
});

test('under Docker Compose the config is in the folder data, and the image has ssh for the login of init', () => {
  expect(parse(read('compose.yaml')).services.bascule.volumes).toMatchObject([{ source: './data', target: '/data' }]);
  expect(read('Dockerfile')).toMatch(/install .*openssh-client.*BASCULE_CONFIG=\/data\/bascule\.yaml/s);
});
