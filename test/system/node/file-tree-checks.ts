import { execFileSync, spawn } from 'node:child_process';
import { ROOTFS } from './real-node.ts';

/** What the tests of files hold against one another: trees, and all that no attack may reach. */

export const asRoot = (script: string): string => execFileSync('bash', ['-euc', script], { encoding: 'utf8' });

/** Owner, mode, times, ACL, extended attributes, capabilities, link counts and content of a tree. */
export const describeTree = (folder: string): string =>
  asRoot(
    `cd ${folder}; find . -printf '%P|%y|%m|%U|%G|%T@|%n|%l\\n' | sort; find . ! -type l -print0 | sort -z | xargs -0 getfacl -pn; ` +
      'getfattr -Rdh -m - . 2>/dev/null | sort; getcap -r . ; find . -type f -print0 | sort -z | xargs -0 -r sha256sum',
  );

/** Another container of the same id map: its files belong to the very ids that ours may use. */
export const NEIGHBOUR = ROOTFS.replace('103', '104');

export function makeNeighbour(): void {
  asRoot(
    `mkdir -p ${NEIGHBOUR}/etc; echo theirs > ${NEIGHBOUR}/etc/app.conf; chown -R 100000:100000 ${NEIGHBOUR}; chmod -R a+rX ${NEIGHBOUR}`,
  );
}

/** Everything of the host and of the neighbour that matters, as one text. */
export const host = (): string =>
  asRoot(
    `find /etc /usr/local/sbin ${NEIGHBOUR} -xdev \\( -type f -printf '%p %m %u %g %s %T@\\n' -o -printf '%p %y %m %u %g %l\\n' \\) | sort; sha256sum /etc/passwd /etc/shadow`,
  );

/**
 * renameat2(RENAME_EXCHANGE) of two names, as the container's own root could: now in bursts, now with pauses in
 * which a restore comes far enough to be caught later. Resolves once it has begun; what it returns ends it.
 */
export function swapping(one: string, other: string): Promise<() => Promise<void>> {
  return attacker(
    '$| = 1; while (1) { syscall 316, -100, $ARGV[0], -100, $ARGV[1], 2; print "." if !$n++; select undef, undef, undef, rand 0.05 if rand() < 0.5 }',
    [one, other],
  );
}

/** Takes each folder that a restore works in away, and puts a link in its place. */
export function snatching(folder: string, link: string): Promise<() => Promise<void>> {
  return attacker(
    '$| = 1; print "."; while (1) { for my $its (glob "$ARGV[0]/.restore-*") { next if -l $its; ' +
      'select undef, undef, undef, rand 0.05; rename $its, "$ARGV[0]/taken-" . $n++ and symlink $ARGV[1], $its } }',
    [folder, link],
  );
}

async function attacker(script: string, argv: readonly string[]): Promise<() => Promise<void>> {
  const child = spawn('/usr/bin/perl', ['-e', script, ...argv], { stdio: ['ignore', 'pipe', 'inherit'] });
  await new Promise((resolve) => child.stdout.once('data', resolve));
  return () =>
    new Promise((resolve) => {
      child.on('exit', () => resolve());
      child.kill();
    });
}
