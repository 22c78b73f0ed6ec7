using System.Text.RegularExpressions;

namespace Synod.Api.Console.Tests;

/// <summary>The values of all stores open whole, in the same viewer.</summary>
public sealed class ViewerTests(Site site) : BrowserTest(site)
{
    /// <summary>Writes a Data.fs with a root and one further object, in the layout of ZODB's records.</summary>
    private const string DataFile = """
        import decimal, io, pickle, struct, sys

        class Mapping: pass
        class Customer: pass

        def number(value):
            return struct.pack(">Q", value)

        class Pickler(pickle.Pickler):
            def persistent_id(self, value):
                return (number(26), Customer) if isinstance(value, Customer) else None

        def record(oid, kind, state):
            data = io.BytesIO()
            pickler = Pickler(data, 3)
            pickler.dump(kind)
            pickler.dump(state)
            return struct.pack(">QQQQHQ", oid, tid, 0, 4, 0, data.tell()) + data.getvalue()

        tid = 0x03F0000000000000
        records = record(0, Mapping, {"data": {"title": "<b>Läden</b>", "best": Customer()}})
        records += record(26, Customer, {"name": "Ada", "points": 2 ** 70, "balance": decimal.Decimal("12.50")})
        length = number(23 + len(records))
        with open(sys.argv[1], "wb") as file:
            file.write(b"FS30" + number(tid) + length + b" " + bytes(6) + records + length)
        """;

    /// <summary>A list gets 200 bytes. With or without a byte of type before, that cuts a letter.</summary>
    private static readonly string LongText = string.Concat(Enumerable.Repeat("€", 300)) + "<b>end</b>";

    [Fact]
    public async Task Json_is_indented_without_a_change_and_copied_as_it_is_stored()
    {
        const string Stored = """{"2":9007199254740993,"1":[1.10,{}],"text":"a, \"b\": <i>"}""";
        await PutAsync("viewer/json", Stored);
        await Page.GotoAsync("/#keys?key=viewer/json");
        await SeeValueAsync("""
            {
              "2": 9007199254740993,
              "1": [
                1.10,
                {}
              ],
              "text": "a, \"b\": <i>"
            }
            """);
        Assert.Equal(Stored, await CopyAsync());
        await Button("Text").ClickAsync();
        await SeeValueAsync(Stored);
        await Button("Hex").ClickAsync();
        await Expect(Value).ToContainTextAsync("000000  7b 22 32 22");
        await AssertAccessibleAsync();
    }

    [Fact]
    public async Task A_value_is_copied_also_where_the_browser_offers_no_clipboard()
    {
        await PutAsync("viewer/plain", "without TLS");
        await Page.GotoAsync("/#keys?key=viewer/plain");
        await Page.EvaluateAsync("""
            window.clipboard = navigator.clipboard;
            void Object.defineProperty(navigator, 'clipboard', { value: undefined });
            """);
        await Button("Copy").ClickAsync();
        await Expect(Button("Copied")).ToBeVisibleAsync();
        Assert.Equal("without TLS", await Page.EvaluateAsync<string>("clipboard.readText()"));
    }

    [Fact]
    public async Task A_binary_value_is_downloaded_as_it_is_stored()
    {
        byte[] stored = [.. Enumerable.Range(0, 256).Select(static i => (byte)i)];
        await CallAsync("kv/put", new { key = Bytes("viewer/binary"), value = stored });
        await Page.GotoAsync("/#keys?key=viewer/binary");
        await Expect(Value).ToContainTextAsync("0000f0  f0 f1");
        var download = await Page.RunAndWaitForDownloadAsync(() => Button("Download").ClickAsync());
        Assert.Equal(stored, await File.ReadAllBytesAsync(await download.PathAsync()));
    }

    [Fact]
    public async Task A_very_long_value_appears_in_steps_and_is_copied_whole()
    {
        var stored = string.Concat(Enumerable.Range(0, 30_000).Select(static i => $"{i}\n"));
        await PutAsync("viewer/long", stored);
        await Page.GotoAsync("/#keys?key=viewer/long");
        await SeeAsync("This is only the beginning.");
        Assert.Equal(stored, await CopyAsync());
        await Button("Show more").ClickAsync();
        await SeeValueAsync(stored);
    }

    [Theory]
    [InlineData("crlf", "a\r\nb\r\n", "a\nb\n", "c\nd", "c\r\nd")]
    [InlineData("mixed", "a\r\nb\n", "YQ0KYgo=", "Yw0=", "c\r")]
    public async Task Text_with_carriage_returns_opens_as_text_and_keeps_its_line_ends(
        string name, string stored, string draft, string typed, string saved)
    {
        await PutAsync($"viewer/{name}", stored);
        await Page.GotoAsync($"/#keys?key=viewer/{name}");
        await SeeValueAsync(stored.Replace("\r", @"\r", StringComparison.Ordinal));
        await Button("Edit").ClickAsync();
        await Expect(Page.Locator("textarea")).ToHaveValueAsync(draft);
        await Page.Locator("textarea").FillAsync(typed);
        await Button("Save").ClickAsync();
        await Expect(Button("Edit")).ToBeVisibleAsync();
        Assert.Equal(saved, await GetAsync($"viewer/{name}"));
    }

    [Fact]
    public async Task Long_values_of_Redis_open_whole_and_no_letter_is_cut()
    {
        await RedisAsync($"SET viewer/string {LongText}", "+OK");
        await RedisAsync($"HSET viewer/hash field {LongText}", ":1");
        await Page.GotoAsync("/#registers?prefix=viewer/");
        await Expect(Page.Locator("td:nth-child(3)").Last).ToHaveTextAsync(new Regex("^€+…$"));
        await Button("viewer/string").ClickAsync();
        await SeeValueAsync(LongText);
        await Page.ReloadAsync();
        Assert.Equal(LongText, await CopyAsync());
        await Button("viewer/hash").ClickAsync();
        await Page.Locator("[aria-label=Content] button").Last.ClickAsync();
        await SeeValueAsync(LongText);
        await AssertAccessibleAsync();
    }

    [Fact]
    public async Task Long_data_of_ZooKeeper_opens_whole_unless_its_ACL_protects_it()
    {
        await Programs.PythonAsync($"""
            import sys
            from kazoo.client import KazooClient
            from kazoo.security import make_digest_acl
            client = KazooClient("127.0.0.1:{Dev.ZooKeeperPort}", timeout=40)
            client.start(120)
            client.create("/viewer/long", bytes.fromhex(sys.argv[1]), makepath=True)
            client.create("/viewer/secret", b"hidden", acl=[make_digest_acl("ann", "hers", all=True)])
            """, Convert.ToHexString(Bytes(LongText)));
        await Page.GotoAsync("/#tree?prefix=/viewer/");
        await Expect(Page.Locator("td:nth-child(3)").First).ToHaveTextAsync(new Regex("^€+…$"));
        await Button("/viewer/long").ClickAsync();
        await SeeValueAsync(LongText);
        await Button("/viewer/secret").ClickAsync();
        await SeeAsync("The ACL of this node protects its data.");
        await Expect(Value).ToHaveCountAsync(0);
    }

    [Fact]
    public async Task An_object_of_S3_opens_and_a_large_one_says_that_it_is_cut()
    {
        await PutToS3Async("viewer", "");
        await PutToS3Async("viewer/small", LongText);
        await PutToS3Async("viewer/large", new string('€', 1 << 20));
        await Page.GotoAsync("/#buckets?prefix=viewer/");
        await Button("small").ClickAsync();
        await SeeValueAsync(LongText);
        await Button("large").ClickAsync();
        await SeeAsync("The first 2 MiB of 3 MiB");
        await Expect(Value).ToContainTextAsync("€€€");
        await Expect(Button("Download")).ToHaveCountAsync(0);
        await Page.GotoAsync("/#buckets?key=viewer/none");
        await SeeAsync("There is no object viewer/none.");
    }

    [Fact]
    public async Task The_objects_of_ZODB_are_read_from_the_root_along_their_references()
    {
        var file = Path.GetTempFileName();
        try
        {
            await Programs.PythonAsync(DataFile, file);
            await Programs.SynodAsync("objects", "import", file, "--endpoints", Dev.ZeoUrl);
        }
        finally
        {
            File.Delete(file);
        }
        await Page.GotoAsync("/#objects");
        await Button("objects-1").ClickAsync();
        await Expect(Value).ToContainTextAsync("""{ "data": { "title": "<b>Läden</b>", "best": "→ 0x1a" } }""");
        await SeeAsync("__main__.Customer", "[aria-label=References]");
        await AssertAccessibleAsync();
        await Link("0x1a").ClickAsync();
        await Expect(Value).ToContainTextAsync("""
            "points": 1180591620717411303424, "balance": { "class": "decimal.Decimal", "arguments": [ "12.50" ] }
            """);
        await Page.GoBackAsync();
        await SeeAsync("__main__.Mapping");
        await Page.GotoAsync("/#objects?key=objects-1/0x99");
        await SeeAsync("objects-1 has no object 0x99.");
    }

    [Theory]
    [InlineData("keys", "No key begins with nothing.")]
    [InlineData("registers", "No key begins with nothing.")]
    [InlineData("buckets", "No bucket begins with nothing.")]
    [InlineData("tree", "No readable node begins with nothing.")]
    public async Task A_search_without_a_match_says_so(string page, string text)
    {
        await Page.GotoAsync($"/#{page}?prefix=nothing");
        await SeeAsync(text);
    }

    private async Task<string> CopyAsync()
    {
        await Button("Copy").ClickAsync();
        await Expect(Button("Copied")).ToBeVisibleAsync();
        return await Page.EvaluateAsync<string>("navigator.clipboard.readText()");
    }
}
