/** This file writes the text format of Prometheus, version 0.0.4, which `/metrics` answers with. */

export interface MetricFamily {
  /** The name ends in `_total` when the value only grows, as in `bascule_polls_total`. */
  readonly name: string;
  readonly help: string;
  readonly samples: readonly MetricSample[];
}

export interface MetricSample {
  readonly labels?: Readonly<Record<string, string>>;
  readonly value: number;
}

export const PROMETHEUS_CONTENT_TYPE = 'text/plain; version=0.0.4; charset=utf-8';

/** Families without samples are left out: nothing is known, which is not zero. */
export function formatPrometheus(families: readonly MetricFamily[]): string {
  return families
    .filter(({ samples }) => samples.length > 0)
    .map(({ name, help, samples }) => {
      const type = name.endsWith('_total') ? 'counter' : 'gauge';
      // One series written twice makes Prometheus refuse the whole answer; foreign names may become the same text.
      const series = new Map(samples.map(({ labels = {}, value }) => [`${name}${formatLabels(labels)}`, value]));
      const lines = [...series].map(([text, value]) => `${text} ${formatNumber(value)}`);
      return [`# HELP ${name} ${help}`, `# TYPE ${name} ${type}`, ...lines, ''].join('\n');
    })
    .join('');
}

function formatLabels(labels: Readonly<Record<string, string>>): string {
  const pairs = Object.entries(labels).map(([name, value]) => `${name}="${escapeLabel(value)}"`);
  return pairs.length === 0 ? '' : `{${pairs.join(',')}}`;
}

/** This cuts a name that came from Proxmox or a node. Real names are shorter. */
const MAX_LABEL_LENGTH = 200;

const escapeLabel = (value: string): string =>
  value
    .slice(0, MAX_LABEL_LENGTH)
    .toWellFormed()
    .replaceAll('\\', '\\\\')
    .replaceAll('"', '\\"')
    .replaceAll('\n', '\\n');

function formatNumber(value: number): string {
  if (Number.isNaN(value)) return 'NaN';
  if (!Number.isFinite(value)) return value > 0 ? '+Inf' : '-Inf';
  return String(value);
}
