/** The programs that our scripts call in guests. BusyBox and uutils are each one program, called by these names. */
const COREUTILS =
  'base64 cat chmod chown date dd head ls mkdir mkfifo mktemp mv readlink rm rmdir sha256sum sleep stat sync tail touch tr wc';

/** Returns the links that put these tools before GNU's in a path. */
export function programsOf(tools: string): [name: string, program: string][] {
  const names = COREUTILS.split(' ');
  if (tools === 'busybox') return [...names, 'sh', 'find', 'grep', 'sed'].map((name) => [name, '/bin/busybox']);
  return tools === 'uutils' ? names.map((name) => [name, '/usr/bin/coreutils']) : [];
}
