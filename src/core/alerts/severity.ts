/** They are in rising order. */
export const SEVERITIES = ['info', 'notice', 'warning', 'error', 'critical'] as const;
export type Severity = (typeof SEVERITIES)[number];

export const severityRank = (severity: Severity): number => SEVERITIES.indexOf(severity);

export const exceeds = (severity: Severity, limit: Severity): boolean => severityRank(severity) > severityRank(limit);

export const isError = ({ severity }: { readonly severity: Severity }): boolean => exceeds(severity, 'warning');
