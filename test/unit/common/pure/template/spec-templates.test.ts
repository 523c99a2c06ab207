// Templates in a container spec: their context and their budget.
import { expect, test } from 'vitest';
import { SpecTemplates } from '../../../../../common/pure/template/spec-templates.ts';

const serviceLabels = new Map([
  ['zone', 'é'],
  ['com.example/x-y', 'y'],
]);
const task = { taskId: 't1', slot: 1, serviceId: 's1', serviceName: 'web', serviceLabels };
const node = { nodeId: 'n1', hostname: 'host', platform: { os: 'linux', architecture: 'x86_64' } };

const expand = (text) => new SpecTemplates(task, node).expand(text, 'env');

test.each([
  ['{ {', '{ {'],
  ['{{.Service.ID}} {{ .Service.Name }} {{.Task.ID}} {{.Task.Name}}', 's1 web t1 web.1.t1'],
  ['{{.Node.ID}} {{.Node.Hostname}}', 'n1 host'],
  ['{{.Node.Platform.OS}}/{{.Node.Platform.Architecture}}', 'linux/x86_64'],
  ['{{.Service.Labels.zone}}', 'é'],
  ['{{index .Service.Labels "com.example/x-y"}}{{index .Service.Labels `none`}}', 'y'],
  ['a {{- .Task.Slot -}} b{{/* nothing */}}', 'a1b'],
  ['{{"{{"}}{{.Service.Name}}}}', '{{web}}'],
  // Go's template parser rejects these two label references.
  ['{{.Service.Labels.com.example/x-y}}', 'y'],
  ['{{ /* spaced */ }}', ''],
])('the basic template %j becomes %j', (text, expected) => {
  expect(expand(text)).toBe(expected);
});

test.each([
  ['V={{"{{.X}}"}}', 'V={{.X}}'],
  ['V={{if eq .Task.Slot "1"}}a{{else}}b{{end}}', 'V=a'],
  ['{{join "-" .Service.Name .Task.Slot}}', 'web-1'],
  ['{{range $k, $v := .Service.Labels}}{{$k}}={{$v}};{{end}}', 'com.example/x-y=y;zone=é;'],
  ['{{with .Node}}{{.Hostname}}.{{$.Service.Name}}{{end}}', 'host.web'],
  ['{{.Service.Labels}} {{.Node.Platform}}', 'map[com.example/x-y:y zone:é] {x86_64 linux}'],
  ['{{printf "%+v" .Node.Platform}}', '{Architecture:x86_64 OS:linux}'],
  ['{{or (index .Service.Labels "none") "default"}}', 'default'],
])('the template %j becomes %j', (text, expected) => {
  expect(expand(text)).toBe(expected);
});

test('the slot of a global task is the id of its node', () => {
  expect(new SpecTemplates({ ...task, slot: 0 }, node).expand('{{.Task.Slot}}', 'env')).toBe('n1');
});

test.each([
  ['{{.Service.Nam}}', "can't evaluate field Nam in type Service, which has ID, Name, Labels"],
  ['{{.Service.Labels.none}}', 'map has no entry for key "none"'],
  ['{{env "HOME"}}', 'function "env" not defined'],
  ['{{.Task.Slot', 'unclosed action'],
  ['{{.constructor}}', "can't evaluate field constructor"],
])('%j fails', (text, reason) => {
  const start = `expanding env failed: ${JSON.stringify(text)}: template: line 1: `;
  expect(() => expand(text)).toThrow(start + reason);
});

test('the templates of one task share their budget', () => {
  const templates = new SpecTemplates(task, node);
  const loop = () => templates.expand('{{range 60000}}{{end}}', 'env');
  expect(loop()).toBe('');
  expect(loop).toThrow('more than 100000 steps');
});
