// The template language. The expected results are those of Go, as printed by `docker context inspect default --format TEMPLATE`.
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { formatFunctions } from '../../../../../cli/render/format-functions.ts';
import { isShoalError } from '../../../../../common/pure/errors.ts';
import { TemplateBudget } from '../../../../../common/pure/template/budget.ts';
import { fromText, toText } from '../../../../../common/pure/template/byte-string.ts';
import { Template } from '../../../../../common/pure/template/template.ts';

function run(source) {
  const budget = new TemplateBudget({ steps: 100_000, outputBytes: 10_000 });
  return toText(new Template(fromText(source), formatFunctions, budget).run(null, budget));
}

test.each([
  ['a{{"{{.X}}"}}b', 'a{{.X}}b'],
  ['{{`a\\n"`}}|{{"\\t\\x41\\101\\u00e9\\U0001F600\\\\\\""}}', 'a\\n"|\tAAé😀\\"'],
  ["{{'a'}} {{'\\n'}} {{'é'}} {{'\\''}} {{'\\xff'}}", '97 10 233 39 255'],
  [
    '{{0x1F}} {{0o17}} {{017}} {{0b11}} {{1_000}} {{-3}} {{+3}} {{9223372036854775807}}',
    '31 15 15 3 1000 -3 3 9223372036854775807',
  ],
  [
    '{{1.5}} {{1e3}} {{1e6}} {{123456789.0}} {{1e21}} {{.5}} {{0.00001}} {{1.0}} {{0.0}}',
    '1.5 1000 1e+06 1.23456789e+08 1e+21 0.5 1e-05 1 0',
  ],
  ['{{true}} {{false}} {{print nil}}', 'true false <nil>'],
  ['a  {{- 1 -}}  b {{-1}} {{- /* c */ -}} c{{/* }} */}}d', 'a1b -1cd'],
  ['{{if 0}}a{{else if ""}}b{{else if "x"}}c{{else}}d{{end}}', 'c'],
  ['{{with ""}}a{{else with "y"}}{{.}}{{end}}{{with $v := 3}}{{$v}}{{.}}{{end}}', 'y33'],
  ['{{range 3}}{{.}}{{end}}{{range 0}}a{{else}}b{{end}}{{range $i := 2}}{{$i}}{{end}}', '012b01'],
  [
    '{{range $i, $e := split "a,b,c,d" ","}}{{if eq $i 1}}{{continue}}{{end}}{{if eq $e "d"}}{{break}}{{end}}{{$i}}{{$e}}{{end}}',
    '0a2c',
  ],
  [
    '{{$x := 1}}{{if true}}{{$x = 2}}{{$x := 3}}{{$x}}{{end}}{{$x}}{{$x := print $x 4}}{{$x}}',
    '322 4',
  ],
  ['{{$e := 0}}{{range $e = split "a,b" ","}}{{end}}{{$e}}', 'b'],
  [
    '{{"a" | printf "%s-%s" "b" | len}} {{(print "a" "b") | upper}} {{len (print (print 1 2) 3)}}',
    '3 AB 4',
  ],
  [
    '{{and 1 0 (index "" 5)}} {{or 0 "" "x" (index "" 5)}} {{or 0 ""}}|{{not 0}} {{0 | or ""}} {{2 | and 1}}',
    '0 x |true 0 2',
  ],
  [
    '{{eq 1 2 1}} {{ne "a" "b"}} {{lt 1 2}} {{le "b" "a"}} {{gt 2.5 1.5}} {{ge 2 2}} {{eq true true}} {{eq nil nil}} {{eq 1 nil}}',
    'true true true false true true true true false',
  ],
  [
    '{{len "é"}} {{index "abc" 1}} {{slice "abcd" 1 3}} {{slice "abcd" 2}} {{slice (split "a b c" " ") 1}} {{index (split "a b" " ") 1}}',
    '2 98 bc cd [b c] b',
  ],
  [
    '{{print 1 2 "a" 3 "b" "c" true false}}|{{println 1 "a"}}|{{print}}',
    '1 2a3bctrue false|1 a\n|',
  ],
  [
    '{{html "<a href=\'x\'>&\\"" 1}} {{js "a\'b\\"<>&=\\\\\\n é\\u2028"}} {{urlquery "a b&c/é~_-.*"}}',
    '&lt;a href=&#39;x&#39;&gt;&amp;&#34;1 a\\\'b\\"\\u003C\\u003E\\u0026\\u003D\\\\\\u000A é\\u2028 a+b%26c%2F%C3%A9~_-.%2A',
  ],
  [
    '{{printf "%5d|%-5d|%05d|%+d|% d|%.3d|%05d|%8.3d" 1 2 3 4 5 6 -7 8}}',
    '    1|2    |00003|+4| 5|006|-0007|     008',
  ],
  [
    '{{printf "%x|%X|%#x|%#X|%o|%#o|%O|%b|%#b|%c|%q|%U|%#06x" 255 255 255 255 8 8 8 5 5 233 97 233 255}}',
    "ff|FF|0xff|0XFF|10|010|0o10|101|0b101|é|'a'|U+00E9|0x0000ff",
  ],
  [
    '{{printf "%5s|%-5s|%.2s|%05s|%5.1s|%v|%#v" "é" "b" "éàc" "1" "xy" "v" "v"}}',
    '    é|b    |éà|00001|    x|v|"v"',
  ],
  [
    '{{printf "%q|%+q|%#q|%#q|%x|% X|%#x|%.1x|%q" "é\\n\\x00\\xff\\x7f" "é😀" "a" "`" "hi" "hi" "hi" "hi" "\\u00a0"}}',
    '"é\\n\\x00\\xff\\x7f"|"\\u00e9\\U0001f600"|`a`|"`"|6869|68 69|0x6869|68|"\\u00a0"',
  ],
  [
    '{{printf "%f|%.2f|%.0f|%.0f|%8.3f|%08.2f|%+.1f|%.1f|%.2f|%.0f|%f" 1.5 2.675 2.5 3.5 3.14159 -1.5 1.0 9.96 0.001 0.6 0.0}}',
    '1.500000|2.67|2|4|   3.142|-0001.50|+1.0|10.0|0.00|1|0.000000',
  ],
  [
    '{{printf "%e|%.2E|%g|%g|%.3g|%G|%.3g|%.0e|%e|%.2v|%.10g" 1234.5 0.00012 100000.0 1e-7 1234.5 1e30 100.0 95.0 0.0 3.14159 1e8}}',
    '1.234500e+03|1.20E-04|100000|1e-07|1.23e+03|1E+30|100|1e+02|0.000000e+00|3.1|100000000',
  ],
  [
    '{{printf "%t|%v|%T|%T|%T|%T|%%|%6v" true 1 1 "a" 1.5 true false}}',
    'true|1|int|string|float64|bool|%| false',
  ],
  [
    '{{printf "%d|%s|%z|%d" "a" 1 2}}|{{printf "%d" 1 "x" 2}}|{{printf "%"}}|{{printf "%s %v" nil nil}}|{{printf "%d" 1.5}}',
    '%!d(string=a)|%!s(int=1)|%!z(int=2)|%!d(MISSING)|1%!(EXTRA string=x, int=2)|%!(NOVERB)|%!s(<nil>) <nil>|%!d(float64=1.5)',
  ],
  [
    '{{printf "%[2]s %[1]s %s" "a" "b"}}|{{printf "%[3]s" "a"}}|{{printf "%*d|%-*d|%.*f|%*d" 3 1 3 2 1 2.55 -3 4}}|{{printf "%*d" "a" 1}}',
    'b a b|%!s(BADINDEX)|  1|2  |2.5|4  |%!(BADWIDTH)1',
  ],
  [
    '{{printf "%v|%s|%q|%3s" (split "a,b" ",") (split "a,b" ",") (split "a,b" ",") (split "a,b" ",")}}',
    '[a b]|[a b]|["a" "b"]|[  a   b]',
  ],
  [
    '{{json "a<\\"é\\n"}} {{json 1}} {{json (split "a,b" ",")}} {{json true}} {{json 1.5}} {{json nil}}',
    '"a<\\"é\\n" 1 ["a","b"] true 1.5 null',
  ],
  [
    '{{join (split "a,b" ",") "-"}} {{split "aé" ""}} {{lower "ÀB"}} {{upper "àb"}} {{title "ab c-d e_f g\'h"}} [{{pad "a" 1 2}}{{pad "" 1 1}}] {{truncate "abc" 2}} {{truncate "a" 5}}',
    "a-b [a é] àb ÀB Ab C-D E_f G'H [ a  ] ab a",
  ],
  ['{{1 | print | }}', '1'],
  ['{{ ( 1 ) }}{{$x:=2}}{{$x}}', '12'],
])('%s gives what Go gives', (source, expected) => {
  expect(run(source)).toBe(expected);
});

test.each([
  '{{',
  '{{}}',
  '{{end}}',
  '{{else}}',
  '{{if 1}}',
  '{{if}}{{end}}',
  '{{if 1}}{{else}}{{else}}{{end}}',
  '{{range 1}}{{else if 1}}{{end}}',
  '{{break}}',
  '{{range 1}}{{else}}{{break}}{{end}}',
  '{{nope}}',
  '{{$y}}',
  '{{if 1}}{{$y := 1}}{{end}}{{$y}}',
  '{{$y = 1}}',
  '{{$a, $b := 1}}',
  '{{"a}}',
  '{{"\\q"}}',
  "{{'ab'}}",
  '{{1x}}',
  '{{08}}',
  '{{9223372036854775808}}',
  '{{(1}}',
  '{{1)}}',
  '{{1 2}}',
  '{{1 | 2}}',
  '{{"a".b}}',
  '{{"a""b"}}',
  '{{ /* c */ }}',
  '{{/* c */ 1}}',
  '{{nil}}',
  '{{eq 1 "1"}}',
  '{{eq 1 1.0}}',
  '{{eq 1}}',
  '{{lt true false}}',
  '{{len 1}}',
  '{{len}}',
  '{{not 1 2}}',
  '{{and}}',
  '{{index "a" 1}}',
  '{{index 1 1}}',
  '{{slice "abc" 2 1}}',
  '{{slice "abc" 4}}',
  '{{printf 1}}',
  '{{range "ab"}}{{end}}',
  '{{range $a, $b := 2}}{{end}}',
  '{{with "a"}}{{.b}}{{end}}',
  '{{upper 1}}',
])('%s fails, as in Go', (source) => {
  expect(() => run(source)).toThrow(expect.objectContaining({ code: 'invalidArgument' }));
});

test.each([
  ['a\r\n\r\n{{nope}}', 'template: line 3: function "nope" not defined'],
  ['\n{{len 1}}\n', 'template: line 2: error calling len: len of type int'],
  ['{{define "a"}}{{end}}', '{{define}} is not supported'],
  ['{{template "a"}}', '{{template}} is not supported'],
  ['{{range 9223372036854775807}}{{end}}', 'more than 100000 steps'],
  ['{{range 9999}}ab{{end}}', 'output is longer than 10000 bytes'],
  ['{{$s := "a"}}{{range 99}}{{$s = print $s $s}}{{end}}', 'more than 100000 steps'],
  [`{{printf "${'%1000000[1]d'.repeat(999)}" 1}}`, 'result is longer than'],
  ['{{pad "a" 9999999999 0}}', 'result is longer than'],
  [`{{${'('.repeat(9999)}}}`, 'levels of nesting'],
  [`{{if 0}}${'{{else if 0}}'.repeat(9999)}{{end}}`, 'levels of nesting'],
])('case %# fails with its cause', (source, message) => {
  expect(() => run(source)).toThrow(message);
});

test('any sequence of tokens gives a result or a template error', async () => {
  const tokens =
    `{{ }} {{- -}} if else end range with break $ $x := = , | ( ) . .a nil 1 -1 1.5 "a" "%*[2]q" é \\
    and eq lt len index slice printf js json split`.split(/\s+/);
  const action = fc.array(fc.constantFrom(...tokens), { maxLength: 6 });
  await fc.assert(
    fc.property(fc.array(action, { maxLength: 3 }), (actions) => {
      try {
        expect(run(actions.map((each) => `{{${each.join(' ')}}}`).join(''))).toBeTypeOf('string');
      } catch (error) {
        if (!isShoalError(error, 'invalidArgument')) throw error;
      }
    }),
    { numRuns: 2000 },
  );
});
