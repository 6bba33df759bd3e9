import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const KEYRING = '/usr/share/keyrings/debian-archive-keyring.gpg';

/** The programs that building and booting take, each with the Debian package that has it. */
const PROGRAMS = {
  'qemu-system-x86_64': 'qemu-system-x86',
  'apt-get': 'apt',
  mmdebstrap: 'mmdebstrap',
  fakeroot: 'fakeroot',
  // The kernel's headers ask for the compiler that built it.
  'gcc-12': 'gcc-12',
  gcc: 'gcc',
  make: 'make',
  depmod: 'kmod',
  mke2fs: 'e2fsprogs',
  setpriv: 'util-linux',
  'ssh-keygen': 'openssh-client',
};

/** Some of the programs lie where only root looks. */
export const PATH = `${process.env['PATH']}:/usr/sbin:/sbin`;

/** Throws with what this host lacks, and how to get it. */
export function checkHost(): void {
  if (process.platform !== 'linux' || process.arch !== 'x64')
    throw new Error('The test node is built on Debian for x86-64. Run this there, or in such a virtual machine.');
  const has = (program: string) => PATH.split(':').some((folder) => existsSync(join(folder, program)));
  const needed = { ...PROGRAMS, ...(process.getuid?.() === 0 ? {} : { newuidmap: 'uidmap' }) };
  const missing = Object.entries(needed).flatMap(([program, from]) => (has(program) ? [] : [from]));
  if (!existsSync(KEYRING)) missing.push('debian-archive-keyring');
  if (!existsSync('/usr/lib/x86_64-linux-gnu/libelf.so.1')) missing.push('libelf1');
  if (missing.length > 0)
    throw new Error(`The test node needs more on this host. As root: apt-get install ${missing.join(' ')}`);
}

export interface Apt {
  /** For `APT_CONFIG`. */
  readonly config: string;
  readonly sources: string;
  /** The release of today's kernel, such as `6.1.0-50-amd64`. */
  readonly kernel: string;
  /** The version of ZFS's packages. */
  readonly zfs: string;
}

/** An apt with sources and lists of its own in `folder`. The host's own are neither used nor changed. */
export function privateApt(folder: string): Apt {
  for (const below of ['lists/partial', 'archives/partial', 'none'])
    mkdirSync(join(folder, below), { recursive: true });
  const sources = join(folder, 'sources.list');
  const mirror = process.env['BASCULE_NODE_MIRROR'] ?? hostMirror();
  const suites = ['bookworm main', 'bookworm-backports contrib'];
  writeFileSync(sources, suites.map((suite) => `deb [signed-by=${KEYRING}] ${mirror} ${suite}\n`).join(''));
  const config = join(folder, 'apt.conf');
  const places = {
    'Dir::Etc::SourceList': sources,
    'Dir::Etc::SourceParts': join(folder, 'none'),
    'Dir::State::Lists': join(folder, 'lists'),
    'Dir::State::Status': '/dev/null',
    'Dir::Cache': folder,
  };
  const lines = Object.entries(places).map(([name, place]) => `${name} "${place}";\n`);
  writeFileSync(config, lines.join(''));

  const apt = (program: string, ...args: string[]) =>
    spawnSync(program, args, { env: { ...process.env, APT_CONFIG: config, LC_ALL: 'C' }, encoding: 'utf8' });
  // Without a network the lists of the last time stay, and lead to what was built then.
  const update = apt('apt-get', 'update');
  const kernel = /Depends: linux-image-(\S+)/.exec(apt('apt-cache', 'depends', 'linux-image-amd64').stdout)?.[1];
  const zfs = /^Version: (\S+)/m.exec(apt('apt-cache', 'show', 'zfs-dkms').stdout)?.[1];
  if (kernel && zfs) return { config, sources, kernel, zfs };
  throw new Error(
    `${mirror} has no kernel or no ZFS for Debian 12. Name another mirror in BASCULE_NODE_MIRROR.\n${update.stderr}`,
  );
}

/** Where the host gets Debian from; Debian's own address on any other system. */
function hostMirror(): string {
  const known = execFileSync('apt-get', ['indextargets', '--format', '$(REPO_URI)', 'Label: Debian'], {
    encoding: 'utf8',
  });
  return known.split('\n')[0] || 'http://deb.debian.org/debian';
}
