const EVERY_CLUSTER = 'every cluster';

export const decisionFooter = (id: string, cluster: string | undefined, asker: string): string =>
  `${id} · ${cluster ?? EVERY_CLUSTER} · asked by ${asker}`;

/** A start reads the footer back where a card carries no typed decision. */
export function readDecisionFooter(footer: string): { id: string; cluster?: string; asker?: string } | undefined {
  const [, id, cluster, asker] = /^([0-9a-z]{8}) · ([^·]+) · asked by (.*?)(?: · |$)/.exec(footer) ?? [];
  if (id === undefined) return undefined;
  return cluster === EVERY_CLUSTER ? { id, asker } : { id, cluster, asker };
}
