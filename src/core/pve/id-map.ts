/**
 * Explains a wrong id map from the log of a container. LXC names the cause first, and the lines after it only say what
 * failed because of that (LXC 6.0).
 */

const NOT_ALLOWED = /new([ug])idmap: [ug]id range \[\d+-\d+\) -> \[(\d+)-(\d+)\) not allowed/;
const NO_OWNER = /tar: (.+): Cannot change ownership to (uid \d+, gid \d+): Invalid argument/;
const OVERLAP = /invalid map entry '[^']*': .+/;
const REFUSED = /new[ug]idmap: write to [ug]id_map failed: Invalid argument/;
const FAILED = /new[ug]idmap(?: failed to write mapping|: write to)|Failed to (?:set up|write) id mapping/;

const WRONG_ID_MAP = 'Wrong id map';

/** The result is undefined for a line that is not about the id map. */
export function explainIdMapError(line: string): string | undefined {
  const [, kind, from, end] = NOT_ALLOWED.exec(line) ?? [];
  if (kind && from) {
    const last = Number(end) - 1;
    const ids = last === Number(from) ? `${kind}id ${from}` : `${kind}ids ${from} to ${last}`;
    return `${WRONG_ID_MAP}: /etc/sub${kind}id of the node does not give root the ${ids}`;
  }
  const [, file, owner] = NO_OWNER.exec(line) ?? [];
  if (file && owner) return `${WRONG_ID_MAP}: the container has no ${owner}, the owner of ${file.replace(/^\./, '')}`;
  const [overlap] = OVERLAP.exec(line) ?? [];
  if (overlap) return `${WRONG_ID_MAP}: ${overlap}`;
  if (REFUSED.test(line))
    return `${WRONG_ID_MAP}: the kernel refuses its lxc.idmap lines, as it does when ranges overlap`;
  const failedAt = line.search(FAILED);
  if (failedAt < 0) return undefined;
  return `The id map of the container could not be set up: ${line.slice(failedAt)}`;
}
