// Tests the `--format` flag of the list and inspect commands.
import { expect, test } from 'vitest';

import { dataKinds } from '../../../../cli/commands/secret/render/data-kinds.ts';
import { renderDataList } from '../../../../cli/commands/secret/render/data-objects.ts';
import { formatObjects } from '../../../../cli/render/format.ts';
import { renderNetworkList } from '../../../../cli/commands/network/render/network-list.ts';
import { renderNodeList } from '../../../../cli/commands/node/render/node-list.ts';
import { renderServiceList } from '../../../../cli/commands/service/render/service-list.ts';
import { renderTaskList } from '../../../../cli/commands/task/render/task-list.ts';
import { readNode, readService, readTask } from '../../../../cli/render/views.ts';
import { parseExactJson } from '../../../../common/pure/text/json.ts';
import { nodeJson, nowMs, serviceJson, taskJson } from '../../../lib/cli/cli-objects.ts';

const services = ['web', 'db'].map((name) => readService(serviceJson({ id: name, name })));

test.each([
  [String.raw`{{.Name}}\t{{.Replicas}}{{"\n" | len}}`, 'db\t1/11\nweb\t1/11\n'],
  [
    String.raw`table {{upper .Name}}\t{{truncate .Image 3}}`,
    'NAME      IMAGE\nDB        ngi\nWEB       ngi\n',
  ],
  ['table', renderServiceList(services)],
])('service ls --format %j', (format, expected) => {
  expect(renderServiceList(services, format)).toBe(expected);
});

test('json prints a line for each row', () => {
  expect(renderServiceList(services.slice(1), 'json')).toBe(
    '{"ID":"db","Image":"nginx:1.27","Mode":"replicated","Name":"db","Ports":"","Replicas":"1/1"}\n',
  );
});

test('only a table indents earlier tasks', () => {
  const tasks = ['t1', 't2'].map((id) => readTask(taskJson({ id })));
  const names = { services: new Map([['s1', 'web']]), nodes: new Map() };
  const render = (format) => renderTaskList(tasks, names, { nowMs, isWhole: false, format });
  expect(render('{{.Name}} {{.DesiredState}}')).toBe('web.1 Running\nweb.1 Running\n');
  expect(render('table {{.Name}}')).toBe('NAME\nweb.1\n \\_ web.1\n');
});

test('nodes know which one was asked', () => {
  const nodes = ['a', 'b'].map((id) => ({
    ...readNode(nodeJson({ id, hostname: id })),
    shoalVersion: '',
  }));
  expect(renderNodeList(nodes, 'b', '{{.ID}}{{if .Self}}*{{end}}')).toBe('a\nb*\n');
});

test('secrets and networks have labels, and a table makes control characters visible', () => {
  const Labels = { 'com.example.cost-center': 'a\u001b', b: '1' };
  const format = String.raw`table {{.Name}}\t{{.Label "com.example.cost-center"}}`;
  expect(renderDataList(dataKinds.secret, [{ Spec: { Name: 'key', Labels } }], 0, format)).toBe(
    'NAME      cost center\nkey       a\\u001b\n',
  );
  const network = { Id: 'n', Labels: { b: '2', a: '1' } };
  expect(renderNetworkList([network], true, '{{.Labels}} {{.IPv6}}')).toBe('a=1,b=2 false\n');
});

const text = '{"Id":"n1","Spec":{"Env":["A=é","B"],"Bytes":67108864,"Force":17982371681057137}}';

test.each([
  ['{{.ID}} {{.Id}} {{join .Spec.Env ","}} {{index .Spec.Env 1}}', 'n1 n1 A=é,B B'],
  ['{{.Spec.Bytes}} {{gt .Spec.Bytes 1}} {{.Spec.Force}}', '67108864 true 17982371681057137'],
  ['{{json .Spec}}', '{"Bytes":67108864,"Env":["A=é","B"],"Force":17982371681057137}'],
  ['{{.None.State}} {{json .None}} {{len .None}}{{range .None}}x{{end}}', '<no value> null 0'],
  ['json', `[${text}]`],
])('inspect --format %j', (format, expected) => {
  expect(formatObjects([parseExactJson(text)], format)).toBe(`${expected}\n`);
});
