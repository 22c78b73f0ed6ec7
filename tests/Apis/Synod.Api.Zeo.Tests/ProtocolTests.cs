using System.Text;

namespace Synod.Api.Zeo.Tests;

public sealed class ProtocolTests(ServerUnderTest server) : IClassFixture<ServerUnderTest>
{
    /// <summary>What the Python client sends and gets when it opens an empty database, byte by byte.</summary>
    [Claim("33")]
    [Fact]
    public void A_recorded_session_gets_the_recorded_answers()
    {
        using var client = new TestClient(server);
        client.Write("M5"u8);
        var name = server.NewDatabase();
        client.Write([0x94, 0x01, 0xc2, 0xa8, .. "register"u8, 0x92, (byte)(0xa0 + name.Length), .. Encoding.ASCII.GetBytes(name), 0x00]);
        Assert.Equal("940100A62E7265706C79C4080000000000000000", Convert.ToHexString(client.ReadMessage()));
        client.Write(Convert.FromHexString(
            "9492C4080000000000000000C4080000000000000001C2AA6C6F61644265666F726592C4080000000000000000C4080000000000000001"));
        Assert.Equal(
            "9492C4080000000000000000C408000000000000000102A62E7265706C7992BD5A4F44422E504F53457863657074696F6E2E504F534B65"
            + "794572726F7291C4080000000000000000",
            Convert.ToHexString(client.ReadMessage()));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void A_probe_gets_the_state_of_all_databases()
    {
        using var user = new TestClient(server, ServerUnderTest.SharedDatabase);
        using var client = new TestClient(server);
        client.Write("ruok"u8);
        Assert.Contains($"\"{ServerUnderTest.SharedDatabase}\":{{\"connections\":", Encoding.UTF8.GetString(client.ReadMessage()), StringComparison.Ordinal);
        client.ReadToEnd();
    }

    [Fact]
    public void An_unknown_database_is_refused_and_another_one_can_be_used()
    {
        using var client = new TestClient(server);
        client.Write("M5"u8);
        Assert.Equal("error [builtins.ValueError, [unknown storage: no]]", client.Ask("register", "no", false));
        Assert.Equal("#0", client.Ask("register", server.NewDatabase(), 0));
    }

    [Theory]
    [InlineData("5A35")]
    [InlineData("")]
    [InlineData("4D35", "FF")]
    [InlineData("4D35", "9401C2A470696E6790")]
    [InlineData("4D35", "C1C1C1")]
    public void Bad_input_closes_only_its_connection(params string[] messages)
    {
        var name = server.NewDatabase();
        using var other = new TestClient(server, name);
        using (var client = new TestClient(server))
        {
            foreach (var message in messages)
            {
                client.Write(Convert.FromHexString(message));
            }
            client.ReadToEnd();
        }
        Assert.Equal("nil", other.Ask("ping"));
        other.Tell("nosuch");
        other.ReadToEnd();
    }

    [Theory]
    [InlineData("history", 5)]
    [InlineData("loadBefore", "text", 1)]
    [InlineData("undoLog", "a", "b")]
    [InlineData("new_oids", -1)]
    [InlineData("getTid")]
    [InlineData("iterator_record_start", 0)]
    [InlineData("pack", "now")]
    [InlineData("pack", double.NaN)]
    [InlineData("copyTransactions", 1UL, -1)]
    public void A_wrong_argument_is_answered_with_an_error(string method, params object[] arguments)
    {
        using var client = new TestClient(server, ServerUnderTest.SharedDatabase);
        client.Ask("iterator_start", null, null);
        Assert.StartsWith("error [builtins.", client.Ask(method, arguments), StringComparison.Ordinal);
        Assert.Equal("nil", client.Ask("ping"));
    }

    /// <summary>Other clients read what this one says about its transaction.</summary>
    [Fact]
    public void A_malformed_extension_harms_nobody()
    {
        var name = server.NewDatabase();
        using var client = new TestClient(server, name);
        client.Tell("tpc_begin", 1, TestClient.Bytes("me"), TestClient.Bytes("test"), 5, null, " ");
        client.Tell("storea", 0UL, 0UL, TestClient.Bytes("root"), 1);
        Assert.Equal("[]", client.Ask("vote", 1));
        client.Ask("tpc_finish", 1);
        Assert.StartsWith("[{tid: #", client.Ask("history", 0UL, 1), StringComparison.Ordinal);
        Assert.StartsWith("[{id: ", client.Ask("undoLog", 0, 5), StringComparison.Ordinal);
    }

    [Fact]
    public void Calls_without_a_result_are_answered_if_the_client_waits()
    {
        using var client = new TestClient(server, ServerUnderTest.SharedDatabase);
        Assert.Equal("nil", client.Ask("iterator_gc", new[] { 1 }));
        Assert.Equal("nil", client.Ask("set_client_label", "x"));
        Assert.Contains("commits: ", client.Ask("server_status"), StringComparison.Ordinal);
    }

    /// <summary>A Python client cannot decode such a map, so it could never read the history again.</summary>
    [Theory]
    [InlineData("810102", 0)]
    [InlineData("81A178810102", 0)]
    [InlineData("81A178A1FF", 0)]
    [InlineData("81A1FF01", 0)]
    [InlineData("81A178D5FF0000", 0)]
    [InlineData("81A178", 2000)]
    public void An_extension_that_clients_cannot_decode_is_refused(string beginning, int depth)
    {
        using var client = new TestClient(server, ServerUnderTest.SharedDatabase);
        ReadOnlyMemory<byte> extension = Convert.FromHexString(beginning + (depth > 0 ? Nested(depth) : ""));
        client.Tell("tpc_begin", 1, "me", "test", extension, null, " ");
        Assert.Contains("the extension", client.Ask("vote", 1), StringComparison.Ordinal);
        ReadOnlyMemory<byte> restored = (byte[])
            [0x91, 0x96, 0xC4, 8, 0, 0, 0, 0, 0, 0, 0, 1, 0xC0, 0xC0, 0xC0, .. extension.Span, 0x90];
        Assert.Contains("the extension", client.Ask("restoreTransactions", 0UL, restored), StringComparison.Ordinal);
    }

    [Fact]
    public void An_extension_can_have_bytes_as_keys()
    {
        using var client = new TestClient(server, server.NewDatabase());
        ReadOnlyMemory<byte> extension = Convert.FromHexString("82C401FF9201C0A178A179");
        client.Tell("tpc_begin", 1, "me", "test", extension, null, " ");
        Assert.Equal("[]", client.Ask("vote", 1));
        client.Ask("tpc_finish", 1);
        var found = client.Ask("undoInfo", 0, 5, new Dictionary<string, string> { ["x"] = "y" });
        Assert.EndsWith("[1, nil], x: y}]", found, StringComparison.Ordinal);
    }

    [Fact]
    public void Deeply_nested_values_do_not_overflow_the_stack()
    {
        using var client = new TestClient(server, ServerUnderTest.SharedDatabase);
        client.Write(Convert.FromHexString($"94{Nested(1_000_000)}C2A16E90"));
        client.ReadToEnd();
    }

    [Fact]
    [Checklist("30")]
    public void A_long_id_closes_the_connection()
    {
        using var client = new TestClient(server, ServerUnderTest.SharedDatabase);
        client.Write([0x94, 0xC4, 200, .. new byte[200], 0xC2, 0xA4, .. "ping"u8, 0x90]);
        client.ReadToEnd();
    }

    [Fact]
    public void A_long_method_name_is_malformed_so_that_the_log_does_not_repeat_it() =>
        Assert.Throws<MessagePack.MessagePackSerializationException>(
            () => Protocol.ZeoRequest.Read((byte[])[0x94, 1, 0xC2, 0xD9, 200, .. new byte[200], 0x90]));

    [Fact]
    [Checklist("30")]
    public void A_read_with_long_arguments_is_refused()
    {
        using var client = new TestClient(server, ServerUnderTest.SharedDatabase);
        Assert.Contains("more than 4096 bytes", client.Ask("ping", new byte[5000]), StringComparison.Ordinal);
        Assert.Equal("nil", client.Ask("ping"));
    }

    private static string Nested(int depth) => string.Concat(Enumerable.Repeat("91", depth)) + "C0";
}
