namespace Synod.Api.Console.Tests;

/// <summary>Seeded random cases for the modules behind the viewer. Each script returns its first failure.</summary>
public sealed class ValueCodeTests(Site site) : BrowserTest(site)
{
    private const string Dice = """
        let seed = 154;
        const below = count => (seed = seed * 48271 % 2147483647) % count;
        const many = (count, make) => Array.from({ length: below(count) }, make);
        """;

    [Fact]
    public Task Indented_json_equals_that_of_the_browser_and_its_pieces_lose_nothing() => HoldsAsync("""
        const { indented, piecesOf } = await import('/console/values/json.js');
        const text = () => many(6, () => '"\\{}[],: a\n€'[below(12)]).join('');
        const value = depth => [
          text, () => below(99) - 9, () => null, () => many(4, () => value(depth + 1)),
          () => Object.fromEntries(many(4, () => [text(), value(depth + 1)])),
        ][below(depth < 4 ? 5 : 3)]();
        for (let i = 0; i < 2000; i++) {
          const sample = [value(0)];
          const expected = JSON.stringify(sample, null, 2);
          if (indented(JSON.stringify(sample, null, below(2))) !== expected) return expected;
          const cut = expected.slice(0, below(expected.length));
          if ([...piecesOf(cut)].map(piece => piece.text).join('') !== cut || indented(cut) !== null) return cut;
        }
        const escapes = JSON.stringify(['\n'.repeat(1_000_000)]);
        if (indented(escapes).length !== escapes.length + 4) return 'many escapes';
        """);

    [Fact]
    public Task A_diff_has_both_texts_and_the_fewest_edits() => HoldsAsync("""
        const { diff } = await import('/console/values/diff.js');
        const common = (a, b) => !a.length || !b.length ? 0
          : a[0] === b[0] ? 1 + common(a.slice(1), b.slice(1)) : Math.max(common(a.slice(1), b), common(a, b.slice(1)));
        const without = (rows, kind) => rows.filter(row => row.kind !== kind).map(row => row.text).join();
        const fails = (a, b, same) => {
          const rows = diff(a.join('\n'), b.join('\n'));
          return without(rows, 'added') !== a.join() || without(rows, 'removed') !== b.join()
            || rows.filter(row => row.kind === 'same').length !== same;
        };
        for (let i = 0; i < 3000; i++) {
          const [a, b] = [0, 1].map(() => many(9, () => 'abc'[below(3)]));
          if (fails(a, b, common(a, b))) return `${a} to ${b}`;
        }
        const long = Array.from({ length: 50_000 }, (_, i) => `${i}`);
        if (fails(long, ['first', ...long.slice(1, -1), 'last'], long.length - 2)) return 'two distant changes';
        if (fails(long, long.map(line => `${line}!`), 0)) return 'all lines changed';
        """);

    [Fact]
    public Task A_damaged_record_is_unreadable_or_gives_json() => HoldsAsync("""
        const { explain } = await import('/console/values/record.js');
        const head = '\x80\x03cshop\nOrder\nq\x00.';
        const sound = `${head}\x80\x03}q\x01(X\x01\0\0\0aq\x02]q\x03(K\x01J\xff\xff\xff\xffG?\xe0\0\0\0\0\0\0\x88Nh\x03e`
          + 'U\x01bh\x00)\x81}bC\x01cC\x08\0\0\0\0\0\0\0\x07h\x00\x86Qu.';
        const expected = '{"a":[1,-1,0.5,true,null,"(a value that contains this one)"],'
          + '"b":{"class":"shop.Order","state":{}},"c":"→ 0x7"}';
        if (explain(btoa(sound)).json !== expected) return explain(btoa(sound)).json;
        for (let i = 0; i < 20_000; i++) {
          const bytes = [...sound];
          const byte = () => below(2) ? sound[below(sound.length)] : String.fromCharCode(below(256));
          for (let edits = below(3); edits >= 0; edits--) {
            bytes.splice(below(bytes.length), below(3), ...many(3, byte));
          }
          JSON.parse(explain(btoa(bytes.join('')))?.json ?? '0');
        }
        if (explain(btoa(`${head}N${'q\x01h\x01\x86'.repeat(60)}.`))) return 'a value that doubles 60 times';
        if (explain(btoa(`${head}N${'\x85'.repeat(100_000)}.`))) return 'deep nesting';
        """);

    private async Task HoldsAsync(string script)
    {
        await Page.GotoAsync("/#groups");
        Assert.Null(await Page.EvaluateAsync<string?>($"async () => {{ {Dice} {script} }}"));
    }
}
