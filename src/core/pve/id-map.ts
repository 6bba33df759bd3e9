/** LXC says first what is wrong with an id map. The lines after it only tell what failed because of that (LXC 6.0). */

const NOT_ALLOWED = /new([ug])idmap: [ug]id range \[\d+-\d+\) -> \[(\d+)-(\d+)\) not allowed/;
const NO_OWNER = /tar: (.+): Cannot change ownership to (uid \d+, gid \d+): Invalid argument/;
const OVERLAP = /invalid map entry '[^']*': .+/;
const REFUSED = /new[ug]idmap: write to [ug]id_map failed: Invalid argument/;
const FAILED = /new[ug]idmap(?: failed to write mapping|: write to)|Failed to (?:set up|write) id mapping/;

export const ID_MAP = 'Wrong id map';

/** What that line of a log says of the id map of a container. It is undefined for every other line. */
export function idMapFault(line: string): string | undefined {
  const [, kind, from, end] = NOT_ALLOWED.exec(line) ?? [];
  if (kind && from) {
    const last = Number(end) - 1;
    const ids = last === Number(from) ? `${kind}id ${from}` : `${kind}ids ${from} to ${last}`;
    return `${ID_MAP}: /etc/sub${kind}id of the node does not give root the ${ids}`;
  }
  const [, file, owner] = NO_OWNER.exec(line) ?? [];
  if (file && owner) return `${ID_MAP}: the container has no ${owner}, the owner of ${file.replace(/^\./, '')}`;
  const [overlap] = OVERLAP.exec(line) ?? [];
  if (overlap) return `${ID_MAP}: ${overlap}`;
  if (REFUSED.test(line)) return `${ID_MAP}: the kernel refuses its lxc.idmap lines, as it does when ranges overlap`;
  return FAILED.test(line)
    ? `The id map of the container could not be set up: ${line.slice(line.search(FAILED))}`
    : undefined;
}
