const EVERY_CLUSTER = 'every cluster';

/** The audit has a record with this id. A start reads such footers back, to find decisions that the store lacks. */
export const decisionFooter = (id: string, cluster: string | undefined, asker: string): string =>
  `${id} · ${cluster ?? EVERY_CLUSTER} · asked by ${asker}`;

export function readDecisionFooter(footer: string): { readonly id: string; readonly cluster?: string } | undefined {
  const [, id, cluster] = /^([0-9a-z]{8}) · ([^·]+) · asked by /.exec(footer) ?? [];
  if (id === undefined) return undefined;
  return cluster === EVERY_CLUSTER ? { id } : { id, cluster };
}
