const EVERY_CLUSTER = 'every cluster';

/** Whom a request has locked out, or the ids of the removals that it has lifted, joined by commas. */
export type AccessMark = `removed ${string}` | `undid ${string}`;

/** The mark stands before any name, since people choose their own. Discord keeps no other data with a finished card. */
export const decisionFooter = (id: string, cluster: string | undefined, asker: string, mark?: AccessMark): string =>
  `${id} · ${cluster ?? EVERY_CLUSTER} · ${mark ? `${mark} · ` : ''}asked by ${asker}`;

const FOOTER = /^([0-9a-z]{8}) · ([^·]+) · (?:removed ([^·]+) · |undid ([^·]+) · )?asked by (.*?)(?: · |$)/;

/** A start reads the footer back for its mark, and where a card carries no typed decision. */
export function readDecisionFooter(footer: string) {
  const [, id, cluster, removed, undid, asker] = FOOTER.exec(footer) ?? [];
  if (id === undefined) return undefined;
  return { id, cluster: cluster === EVERY_CLUSTER ? undefined : cluster, asker, removed, undid };
}
