// A new entry is a code with fields. The sentences that the timeline parses back are a closed set.
import { hash } from 'node:crypto';
import { describe, expect, onTestFinished, test } from 'vitest';
import { formats, readReason } from '../../../../../common/pure/cluster/reason-formats.ts';
import { codedSentences } from '../../../../../manager/reports/timeline/codes.ts';
import { readTimeline } from '../../../../../manager/reports/timeline/read-timeline.ts';
import { codedReason } from '../../../../../manager/reports/timeline/reasons.ts';
import { sentenceCodes } from '../../../../../manager/reports/timeline/sentences.ts';
import { categoryOf } from '../../../../../manager/store/timeline-archive.ts';
import { newTimelineLine } from '../../../../../proto/gen/changeset.ts';
import { DeciderRig } from '../../../../lib/deciders/decider-rig.ts';

const code = 'volume-test-stalled';

function lineOf(reason) {
  const changes = ['update volumes/data status'];
  return newTimelineLine({ reason, changes, actor: 'controller:volume', applied: true });
}

function entriesOf(reason) {
  codedSentences[code] = 'the test of {name} has stalled for {minutes} min';
  onTestFinished(() => delete codedSentences[code]);
  const selection = { services: undefined, sinceMs: 0, limit: Infinity };
  return readTimeline(new DeciderRig().view, [lineOf(reason)], selection).Entries;
}

describe('a coded entry', () => {
  test.each(['data', 'a: b on "c" {minutes} $&\n', 'a: no changes'])(
    'keeps the field %j',
    (name) => {
      const reason = codedReason({ level: 8 }, code, { name, minutes: 5 });
      expect(entriesOf(reason)).toMatchObject([
        { Kind: 'volume', Code: code, Message: `the test of ${name} has stalled for 5 min` },
      ]);
      expect(categoryOf(lineOf(reason))).toBe('incidents');
    },
  );

  test('clips a long field and keeps the next one', () => {
    const reason = codedReason({ level: 8 }, code, { name: 'x'.repeat(999), minutes: 5 });
    expect(entriesOf(reason)).toMatchObject([
      { Message: `the test of ${'x'.repeat(200)} has stalled for 5 min` },
    ]);
  });

  test('has no fields while a manager may run 0.7.0, and is archived all the same', () => {
    const reason = codedReason({ level: 7 }, code, { name: 'data', minutes: 5 });
    expect(entriesOf(reason)).toMatchObject([
      { Code: 'other', Message: 'volume data was changed: volume test stalled' },
    ]);
    expect(categoryOf(lineOf(reason))).toBe('incidents');
  });

  test('has a code that no stored format or action claims', () => {
    const claimed = Object.keys(codedSentences).filter((one) =>
      Object.keys(formats).some((group) => readReason(group, one.replaceAll('-', ' '))),
    );
    expect(claimed).toEqual([]);
    expect(Object.fromEntries(sentenceCodes())).toMatchObject(codedSentences);
  });
});

describe('a new entry goes into codedSentences ("Adding a code" in CONTRIBUTING.md), so', () => {
  test('the formats are those of 0.7.0', () => {
    expect(hash('sha256', JSON.stringify(formats)).slice(0, 16)).toBe('670ff5503aebd49f');
  });

  test('no further action has a detail in words', () => {
    const parsed = [...sentenceCodes()].filter(
      ([one, text]) => !(one in codedSentences) && /\{(?:detail|volume|where)\}/.test(text),
    );
    expect(parsed.length).toBe(91);
  });
});
