/** One line of `bascule doctor`. */
export interface DoctorFinding {
  /** What was checked, as briefly as possible: `node ovh1: helper`. */
  readonly about: string;
  /** `warning` means that it works, but not as it should. `unknown` means that it could not be checked. */
  readonly state: 'ok' | 'warning' | 'wrong' | 'unknown';
  readonly says: string;
  /** It says what to do if the state is not `ok`. */
  readonly remedy?: string;
}
