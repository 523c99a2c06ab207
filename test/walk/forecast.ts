import { canHave, edited, type Project } from './project.ts';

/** Predicts the state in which the steps so far leave the stacks, so that a walk mostly has steps that apply. It ignores faults. */
export class Forecast {
  project: Project;
  /** The number of production's releases that have succeeded. */
  #releases = 0;
  #isStopped = false;
  #hasPreview = false;
  #hasCheckpoint = false;
  #hasData = false;
  #canUndo = false;

  constructor(project: Project) {
    this.project = project;
  }

  applies(kind: string): boolean {
    const { db, web } = this.project;
    const exists = this.#releases > 0;
    const runs = exists && !this.#isStopped;
    const hasVolume = db !== undefined && (db.volume !== '' || db.image !== 'store:bare');
    // A preview may not start a second server on production's volume.
    const isCopyable = !db?.volume || !db.isFixedName;
    const answers = {
      deploy: true,
      preview: runs && isCopyable,
      copy: runs && hasVolume && isCopyable,
      removePreview: this.#hasPreview,
      rollback: this.#releases > 1,
      rollbackData: this.#hasCheckpoint && (hasVolume || web.volume !== ''),
      undoData: this.#canUndo,
      start: exists && this.#isStopped,
      down: exists,
      removeAll: exists,
      move: exists && hasVolume,
      backup: exists && hasVolume,
      schedule: exists && hasVolume,
      restore: exists && hasVolume,
    };
    return answers[kind] ?? runs;
  }

  note({ action, saysYes, vanishesAfter }): void {
    const { kind } = action;
    const before = JSON.stringify(this.project);
    if ('edit' in action) this.project = edited(this.project, action.edit);
    if (kind === 'down') this.#releases = 0;
    if (kind === 'removeAll' && saysYes)
      [this.#releases, this.#hasData, this.#hasCheckpoint, this.#canUndo] = [
        0,
        false,
        false,
        false,
      ];
    if (kind === 'stop' || kind === 'start') this.#isStopped = kind === 'stop';
    if (vanishesAfter !== undefined) return;
    if (/preview|copy/i.test(kind)) this.#hasPreview = kind !== 'removePreview';
    if (kind === 'move' || kind === 'drain') [this.#hasCheckpoint, this.#canUndo] = [false, false];
    if (kind.endsWith('Data') && saysYes && this.applies(kind)) this.#releases ||= 1;
    if (kind.endsWith('Data') && saysYes)
      [this.#hasCheckpoint, this.#canUndo] = [false, kind === 'rollbackData'];
    if (kind === 'deploy') this.#noteDeploy(action, before !== JSON.stringify(this.project));
  }

  #noteDeploy({ defect, checkpoint }, isEdited: boolean): void {
    const isBad = defect !== undefined && canHave(this.project, defect);
    if (defect === 'noImage' || !(isBad || isEdited || this.#releases === 0)) return;
    if (checkpoint && this.#hasData) this.#hasCheckpoint = true;
    this.#hasData ||= !isBad;
    if (!isBad) [this.#releases, this.#isStopped] = [this.#releases + 1, false];
  }
}
