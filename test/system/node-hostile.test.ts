import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { hostileRequests } from '../adapters/ssh/agent/hostile.ts';
import { IS_FULL_RUN, SEED, sweepSize } from '../support/setup/extent.ts';
import { openRealNode, type RealNode, ROOTFS, ran, reasonToSkip, STAGE_TIMEOUT, sh, VMID } from './node/real-node.ts';

/** Up to 100,000 hostile requests, and as many argument lists, against the installed helper and a real container. */
const PROGRAM = '/usr/local/sbin/bascule-node';
const HARNESS = new URL('../adapters/ssh/agent/harness.pl', import.meta.url).pathname;
const ARGUMENTS = new URL('node/arguments.pl', import.meta.url).pathname;

describe.skipIf(reasonToSkip() !== undefined)('what is made to hurt', () => {
  let realNode: RealNode;
  beforeAll(async () => {
    realNode = await openRealNode();
    realNode.snapshot('before_upgrade');
    realNode.seal('before_upgrade');
  }, STAGE_TIMEOUT);
  afterAll(() => realNode?.close());

  /** Everything of the host that matters, as one text; not what a test of its own may write. */
  const host = (): string =>
    execFileSync(
      'bash',
      [
        '-euc',
        "find /etc /usr/local /root/.ssh -xdev -not -path '/etc/pve/*' \\( -type f -printf '%p %m %u %g %s %T@\\n' " +
          "-o -printf '%p %y %m %u %g %l\\n' \\) 2>/dev/null | sort; sha256sum /etc/passwd /etc/shadow; ls -A / /root",
      ],
      { encoding: 'utf8', maxBuffer: 64 << 20 },
    );

  test('hostile requests each get an answer, and leave the host as it was', async () => {
    const before = host();
    const kinds: Record<string, number> = {};
    const triedTooLong = new Set<string>();
    for (let batch = 0; batch < sweepSize(20); batch += 1) {
      const lines = hostileRequests(IS_FULL_RUN ? 5000 : 2000, SEED + batch, triedTooLong).map((request) => {
        const here = Buffer.from(request).toString('latin1').replace('"vmid":103', `"vmid":${VMID}`);
        return Buffer.from(here, 'latin1').toString('base64');
      });
      const told = await ran('/usr/bin/perl', ['-T', HARNESS, PROGRAM, '{}', 'many'], `${lines.join('\n')}\n`);
      const answers = told.stdout.split('\n').filter(Boolean);
      expect(answers, told.stderr).toHaveLength(lines.length);
      for (const line of answers) {
        const [code] = line.split(' ', 1);
        if (!/^[02-9]$/.test(code!)) throw new Error(line);
        kinds[code!] = (kinds[code!] ?? 0) + 1;
      }
    }
    console.log(`answers by exit code: ${JSON.stringify(kinds)}`);
    expect(host()).toBe(before);
    expect(sh('ls', '-A', '/tmp', `${ROOTFS}/tmp`, ROOTFS)).not.toContain('bascule-was-here');
    expect((await realNode.ask('hello', {})).ok).toBe(true);
  }, 1_800_000);

  const pieces = [
    ...`'"\\\`$!*?[]{}()<>|&;#~^=%@:,+-_./ \t\n\r\u0001\u007f`,
    ...['$(touch /tmp/bascule-was-here)', '`id`', '${IFS}', "'\\''", '\\\n', '&&', '||', '>>', '<<EOF\n'],
    ...['--', '-n', '-e', '-rf', '--help', '%n', '%s', '\\0', '\\c', 'A=b', 'é', '中', '😀', '\u202e', '\ufeff'],
  ];
  const word = fc.oneof(
    { weight: 4, arbitrary: fc.array(fc.constantFrom(...pieces), { maxLength: 8 }).map((parts) => parts.join('')) },
    {
      weight: 1,
      arbitrary: fc.uint8Array({ maxLength: 12 }).map((bytes) => Buffer.from(bytes.filter(Boolean)).toString('latin1')),
    },
  );

  test.each(['inside', 'sandbox'])(
    'hostile argument lists arrive %s as they were sent',
    async (way) => {
      const vectors = fc.sample(fc.array(word, { minLength: 1, maxLength: 6 }), { numRuns: sweepSize(100_000) });
      const sent: Buffer[][] = [];
      for (let at = 0; at < vectors.length; at += 250)
        sent.push(
          vectors
            .slice(at, at + 250)
            .flat()
            .map((text) => Buffer.from(text)),
        );
      const lines = sent.map((words) => words.map((bytes) => bytes.toString('base64')).join(' ')).join('\n');
      const told = await ran('/usr/bin/perl', ['-T', ARGUMENTS, PROGRAM, way, String(VMID), ROOTFS], `${lines}\n`);
      const arrived = told.stdout.split('\n').filter(Boolean);
      expect(arrived, told.stderr).toHaveLength(sent.length);
      for (const [index, words] of sent.entries()) {
        const wanted = Buffer.concat(words.flatMap((bytes) => [bytes, Buffer.from([0])]));
        if (Buffer.compare(Buffer.from(arrived[index]!, 'base64'), wanted) !== 0)
          throw new Error(`batch ${index} differs`);
      }
      expect(existsSync('/tmp/bascule-was-here')).toBe(false);
    },
    900_000,
  );
});
