using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Synod.Api.ZooKeeper.Connections;
using Synod.Engine.Requests;
using Synod.Hosting.Serving;
using Synod.KeyValue.Access;

namespace Synod.Api.ZooKeeper.Tests;

/// <summary>The port is no way around the users of the cluster.</summary>
public sealed class RightsTests(ServerUnderTest server) : IClassFixture<ServerUnderTest>, IAsyncLifetime
{
    public async ValueTask InitializeAsync()
    {
        if (!server.Api.Node.Authenticator.Access.IsEnabled)
        {
            await AddUserAsync("root", null);
            await AddUserAsync("writer", AccessMode.ReadWrite);
            await AddUserAsync("reader", AccessMode.Read);
            await AddUserAsync("stranger", null);
            await ChangeAsync(new(AccessAction.Enable));
        }
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    [Theory]
    [InlineData("writer:secret", true, true)]
    [InlineData("reader:secret", true, false)]
    [InlineData("stranger:secret", false, false)]
    [InlineData("reader:wrong", false, false)]
    [InlineData("no colon", false, false)]
    public async Task The_permission_for_the_tree_decides_about_reads_and_writes(string login, bool reads, bool writes)
    {
        using var client = await server.OpenAsync();
        await client.RunAsync(Call.Digest(login));
        Call[] readings =
        [
            Call.Exists("/"), Call.Children("/"), new(OpCode.AddWatch, "/", 1), new(OpCode.GetAllChildrenNumber, "/"),
            Call.Multi(Call.Get("/")) with { Op = OpCode.MultiRead },
        ];
        foreach (var call in readings.Concat([Call.Create("/", CreateMode.Sequential), Call.Multi(Call.Set("/", ""))]))
        {
            Assert.Equal(
                (call.Op.IsWrite() ? writes : reads) ? ErrorCode.Ok : ErrorCode.NoAuth, await client.ErrorAsync(call));
        }
    }

    [Fact]
    public async Task A_subtree_ends_at_its_own_path()
    {
        using var shop = await OpenSubtreeAsync("shop", "/apps/shop");
        using var writer = await server.OpenAsync();
        Call[] harmful =
        [
            Call.Create("/apps", data: "x"), Call.Create("/apps", CreateMode.Ephemeral, ""),
            Call.Create("/apps", data: "", acl: [new(31, "auth", "")]), Call.Create("/app", data: ""),
        ];
        await AssertDeniedAsync(shop, harmful);
        await shop.RunAsync(
            Call.Exists("/"), Call.Create("/apps", data: ""), Call.Create("/apps/shop"), Call.Set("/apps/shop", "own"),
            Call.Create("/apps/shop/", CreateMode.Sequential), Call.Children("/apps/shop"),
            Call.Get("/zookeeper/config"));
        await writer.RunAsync(Call.Digest("writer:secret"), Call.Create("/apps/shopping"));

        await AssertDeniedAsync(
            shop, Call.Get("/apps/shopping"), Call.Exists("/apps/shopping"), Call.Get("/apps/missing"),
            Call.Delete("/apps/shopping"), Call.Children("/apps"), Call.Set("/apps", ""), Call.Delete("/apps"),
            Call.Create("/apps/shop", CreateMode.Sequential), new(OpCode.SetAcl, "/apps", Ace.Open, -1),
            new(OpCode.GetAllChildrenNumber, "/apps"), new(OpCode.AddWatch, "/apps/shopping", 1),
            Call.Multi(Call.Create("/apps/shop/part"), Call.Set("/apps/shopping", "")),
            Call.Multi(new Call(OpCode.Check, "/apps/shopping", -1)));
        Assert.Equal(ErrorCode.NoNode, await shop.ErrorAsync(Call.Get("/apps/shop/part")));
    }

    [Fact]
    public async Task Watches_above_a_subtree_show_no_neighbour()
    {
        using var team = await OpenSubtreeAsync("team", "/teams/a");
        using var writer = await server.OpenAsync();
        await writer.RunAsync(Call.Digest("writer:secret"), Call.Create("/teams"));
        await team.RunAsync(new(OpCode.AddWatch, "/", 1), new(OpCode.AddWatch, "/teams", 0));

        await writer.RunAsync(Call.Create("/teams/b"), Call.Create("/teams/a"), Call.Create("/teams/ab"));

        Assert.Equal(["Created /teams/a"], await team.EventsAsync());
    }

    [Fact]
    public async Task The_hash_of_a_password_is_stored_only_when_an_ACL_gets_it()
    {
        await AddUserAsync("careful", AccessMode.ReadWrite);
        await UntilBehindGateAsync();
        using var client = await server.OpenAsync();
        await client.RunAsync(Call.Digest("careful:secret"), Call.Create("/careful"), Call.Set("/careful", "marker"));
        Assert.True(IsInJournal("marker"));
        Assert.False(IsInJournal(HashOf("careful:secret")));

        await client.RunAsync(Call.Create("/careful/own", acl: [new(31, "auth", "")]));
        using var later = await server.OpenAsync();
        await later.RunAsync(Call.Digest("careful:secret"), Call.Digest("other:word"), Call.Set("/careful/own", ""));
        Assert.True(IsInJournal(HashOf("careful:secret")));
        Assert.False(IsInJournal(HashOf("other:word")));

#pragma warning disable CA5350 // The protocol has this hash.
        static string HashOf(string login) => Convert.ToBase64String(SHA1.HashData(Encoding.UTF8.GetBytes(login)));
#pragma warning restore CA5350

        bool IsInJournal(string text) => Directory.EnumerateFiles(
                Path.Combine(server.Options.DataDirectory, "groups"), "journal-*", SearchOption.AllDirectories)
            .Any(file => File.ReadAllBytes(file).AsSpan().IndexOf(Encoding.UTF8.GetBytes(text)) >= 0);
    }

    [Fact]
    public async Task Changes_of_ACLs_and_denials_are_audited()
    {
        const string Writer = "user=writer address=127.0.0.1 api=zookeeper";
        using var client = await server.OpenAsync();
        Call Protect(int version) => new(OpCode.SetAcl, "/audited", Ace.Open, version);
        await client.RunAsync(Call.Digest("writer:secret"), Call.Create("/audited"), Protect(0));
        await server.WaitForLineAsync(
            $"{Writer} action=SetAcl object=path:/audited,acl:world:anyone:rwcda result=done");
        await client.CallAsync(Protect(0));
        await server.WaitForLineAsync("action=SetAcl object=path:/audited,acl:world:anyone:rwcda result=failed");
        Ace[] secrets = [new(3, "digest", "ann:hash"), new(1, "digest", "password"), new(16, "auth", "ann:password")];
        await client.CallAsync(new(OpCode.SetAcl, "/audited", secrets, 0));
        await server.WaitForLineAsync("path:/audited,acl:digest:ann:rw,acl:digest::r,acl:auth::a result=failed");
        await client.RunAsync(Call.Create("/audited/closed", acl: [new(1, "ip", "10.0.0.1")]));
        await ServerUnderTest.UntilAsync(async () => // Other tests can have used up the denials of this second.
            await client.ErrorAsync(Call.Get("/audited/closed")) == ErrorCode.NoAuth
            && server.HasLine($"{Writer} action=GetData object=path:/audited/closed result=denied"));
        await ServerUnderTest.UntilAsync(async () =>
        {
            await client.CallAsync(Call.Multi(Call.Set("/audited", ""), Call.Set("/audited/closed", "")));
            return server.HasLine($"{Writer} action=Multi object=path:/audited/closed result=denied");
        });
        var reads = Call.Multi(Call.Get("/audited"), Call.Get("/audited/closed")) with { Op = OpCode.MultiRead };
        await ServerUnderTest.UntilAsync(async () => await client.ErrorAsync(reads) == ErrorCode.Ok
            && server.HasLine($"{Writer} action=MultiRead object=path:/audited/closed result=denied"));
        Assert.False(server.HasLine("action=MultiRead object=path:/audited result"));
    }

    [Fact]
    public async Task A_password_after_the_login_counts_only_for_ACLs()
    {
        using var client = await server.OpenAsync();
        await client.RunAsync(Call.Digest("reader:secret"), Call.Digest("writer:secret"));
        Assert.Equal(ErrorCode.NoAuth, await client.ErrorAsync(Call.Create("/second-login")));
    }

    [Fact]
    public async Task ACLs_restrict_all_users_but_root()
    {
        using var writer = await server.OpenAsync();
        using var root = await server.OpenAsync();
        await writer.RunAsync(Call.Digest("writer:secret"), Call.Create("/closed", acl: [new(31, "ip", "10.0.0.1")]));
        Assert.Equal(ErrorCode.NoAuth, await writer.ErrorAsync(Call.Get("/closed")));
        await root.RunAsync(Call.Digest("root:secret"), Call.Get("/closed"), Call.Set("/closed", ""));
    }

    [Fact]
    public async Task A_user_that_loses_its_permission_gets_no_further_event()
    {
        await AddUserAsync("former", AccessMode.Read);
        using var former = await server.OpenAsync();
        using var writer = await server.OpenAsync();
        await former.RunAsync(Call.Digest("former:secret"), new(OpCode.AddWatch, "/later", 1));
        await ChangeAsync(new(AccessAction.DeleteUser) { User = "former" });
        await writer.RunAsync(Call.Digest("writer:secret"), Call.Create("/later"));
        Assert.Null(await former.ReadFrameAsync());
    }

    [Fact]
    public async Task A_user_that_loses_the_role_root_gets_no_further_event_of_a_protected_node()
    {
        await AddUserAsync("admin", AccessMode.Read);
        await ChangeAsync(new(AccessAction.GrantRole) { User = "admin", Role = "root" });
        using var admin = await server.OpenAsync();
        using var writer = await server.OpenAsync();
        await admin.RunAsync(Call.Digest("admin:secret"), new(OpCode.AddWatch, "/private", 1));
        await ChangeAsync(new(AccessAction.RevokeRole) { User = "admin", Role = "root" });
        await writer.RunAsync(Call.Digest("writer:secret"), Call.Create("/private", acl: [new(31, "auth", "")]));
        Assert.Empty(await admin.EventsAsync());
    }

    [Fact]
    public async Task An_anonymous_client_gets_no_figures_and_leaves_no_session_behind()
    {
        Assert.Contains("not executed", await RawClient.WordAsync(server.Port, "stat"), StringComparison.Ordinal);
        var anonymous = await server.OpenAsync();
        anonymous.Dispose();
        var service = server.Api.Store.Service;
        await ServerUnderTest.UntilAsync(async () =>
            (await service.Node.QueryAsync(false, _ => service.State.Sessions.Find(anonymous.Session) is null)).Value);
    }

    [Theory]
    [InlineData("cons")]
    [InlineData("dump")]
    [InlineData("wchc")]
    [InlineData("wchp")]
    public async Task Only_root_gets_the_words_with_sessions_and_paths(string word) => Assert.Equal(
        $"{word} is not executed because authentication is on. Use a certificate of a user with the role root.\n",
        await RawClient.WordAsync(server.Port, word));

    [Fact]
    public async Task A_password_from_before_the_start_of_authentication_counts_on_its_open_connection()
    {
        await ChangeAsync(new(AccessAction.Disable));
        using RawClient right = await server.OpenAsync(), wrong = await server.OpenAsync();
        await right.RunAsync(Call.Digest("only:acls"), Call.Digest("early:secret"), Call.Create("/early"));
        await wrong.RunAsync(Call.Digest("early:wrong"));
        await AddUserAsync("early", AccessMode.Read);
        await ChangeAsync(new(AccessAction.Enable));
        await right.RunAsync(Call.Get("/early"));
        Assert.Equal(ErrorCode.NoAuth, await right.ErrorAsync(Call.Delete("/early")));
        await wrong.SendAsync(Call.Get("/early"));
        Assert.Null(await wrong.ReceiveAsync());
    }

    [Fact]
    public async Task A_watcher_with_a_password_gets_its_events_across_the_start_of_authentication()
    {
        await ChangeAsync(new(AccessAction.Disable));
        using RawClient watcher = await server.OpenAsync(), writer = await server.OpenAsync();
        await watcher.RunAsync(Call.Digest("reader:secret"), new(OpCode.AddWatch, "/across", 1));
        await writer.RunAsync(Call.Digest("writer:secret"));
        await ChangeAsync(new(AccessAction.Enable));
        await writer.RunAsync(Call.Create("/across"));
        Assert.Equal(["Created /across"], await watcher.EventsAsync());
    }

    [Fact]
    public void A_subject_is_written_as_in_the_ACLs_of_ZooKeeper() => Assert.Equal(
        @"CN=ann,O=Tools\, Inc.,ST=Bern,C=CH",
        ConnectionUser.SubjectOf(new X500DistinguishedName("CN=ann, O=\"Tools, Inc.\", S=Bern, C=CH")));

    /// <summary>The bytes are <c>O=x</c>, followed by one part with <c>CN=a</c> and <c>OU=b</c>.</summary>
    [Fact]
    public void A_part_of_a_subject_can_have_several_values() => Assert.Equal(
        "CN=a+OU=b,O=x",
        ConnectionUser.SubjectOf(new X500DistinguishedName(Convert.FromHexString(
            "3022310A3008060355040A0C01783114300806035504030C01613008060355040B0C0162"))));

    private static async Task AssertDeniedAsync(RawClient client, params Call[] calls)
    {
        foreach (var (index, call) in calls.Index())
        {
            Assert.Equal((index, ErrorCode.NoAuth), (index, await client.ErrorAsync(call)));
        }
    }

    private Task UntilBehindGateAsync() =>
        ServerUnderTest.UntilAsync(() => Task.FromResult(server.Api.Node.Authenticator.Access.IsBehindGate));

    private async Task<RawClient> OpenSubtreeAsync(string name, string path)
    {
        await AddUserAsync(name, null);
        await UntilBehindGateAsync();
        var grant = new KeyGrant(AccessMode.ReadWrite, Encoding.UTF8.GetBytes("zookeeper" + path), default)
        {
            Store = GrantStore.ZooKeeper,
        };
        await ChangeAsync(new(AccessAction.GrantKeys) { Role = name, Grant = grant });
        var client = await server.OpenAsync();
        await client.RunAsync(Call.Digest($"{name}:secret"));
        return client;
    }

    private async Task AddUserAsync(string name, AccessMode? mode)
    {
        var hash = await server.Api.Node.Authenticator.Passwords.HashAsync("secret", default);
        await ChangeAsync(new(AccessAction.AddUser) { User = name, Secret = hash });
        await ChangeAsync(new(AccessAction.AddRole) { Role = name });
        await ChangeAsync(new(AccessAction.GrantRole) { User = name, Role = name });
        if (mode is { } granted)
        {
            await ChangeAsync(
                new(AccessAction.GrantKeys) { Role = name, Grant = new(granted, "zookeeper"u8.ToArray(), default) });
        }
    }

    private Task ChangeAsync(AccessChange change) => ServerUnderTest.UntilAsync(
        async () => (await server.Api.Node.Node.WriteAsync(new Caller("root"), change.ToCommand())).Failure is null);
}
