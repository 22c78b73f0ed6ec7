using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Microsoft.Extensions.Logging.Abstractions;
using Synod.Hosting;
using Synod.KeyValue;
using Synod.KeyValue.Access;
using Synod.Server.Tests.Apis;

namespace Synod.Server.Tests.Setup;

[Trait("Category", "Slow")]
public sealed class UserCommandTests : CommandTest
{
    private const string Root = " --profile ~/prod --timeout 60";
    private const string Shop = " --profile ~/prod/users/shop --timeout 60";

    [Fact]
    public async Task One_repeatable_command_gives_an_application_its_rights_and_no_others()
    {
        const string Add = "user add shop --prefix shop/ --bucket photos --json" + Root;
        var port = TestPorts.Take(4);
        await using var host = await FoundAsync(port);

        var first = JsonNode.Parse(await SucceedAsync(Add))!;
        var revision = host.Store.State.Store.Access.Revision;
        var second = JsonNode.Parse(await SucceedAsync(Add))!;

        Assert.Equal((true, false), ((bool)first["changed"]!, (bool)second["changed"]!));
        Assert.Null(second["password"] ?? second["aws_secret_access_key"]);
        Assert.Equal(revision, host.Store.State.Store.Access.Revision);
        var login = $" --profile ~/prod --user shop:{first["password"]}";
        Assert.Matches($"^{first["aws_access_key_id"]}\t[^\n]*\n$", await SucceedAsync("access-key list" + login));
        await FailAsync("access-key create --for root" + login, "Only the role root");
        await SucceedAsync(((string)first["connect"]!)["synod ".Length..]);
        await SucceedAsync($"access-key revoke {first["aws_access_key_id"]} --profile ~/prod");
        await SucceedAsync("put shop/a 1" + Shop);
        await FailAsync("put other 1" + Shop, "permission denied");
        await FailAsync("user add shop --role root" + Shop, "permission denied");
        await FailAsync("backup ~/saved --profile ~/prod/users/shop", "no backup was saved");
        await SucceedAsync("user add shop --backup" + Root);
        await SucceedAsync("backup ~/saved --profile ~/prod/users/shop");
        await SucceedAsync("role add readers --all-data --read-only" + Root);
        await SucceedAsync("user add shop --role readers" + Root);
        await SucceedAsync("user revoke shop --prefix shop/" + Root);
        await SucceedAsync("get other" + Shop);
        await FailAsync("put shop/a 2" + Shop, "permission denied");
        await SucceedAsync("user remove shop" + Root);
        await SucceedAsync("user remove shop" + Root);
        await SucceedAsync("certs revoke shop --profile ~/prod");

        await FailAsync("user add typo --role reader" + Root, "there is no role");
        await FailAsync("user add typo --bucket UPPER" + Root, "small letters");
        await FailAsync("user add typo --prefix " + Root, "is empty");
        await FailAsync("user add n1" + Root, "belongs to a member");
        Assert.Equal("root", Assert.Single(host.Store.State.Store.Access.Users.Keys));
        await FailAsync("auth disable" + Root, "requires authentication");
        await FailAsync($"member add n2 http://127.0.0.1:{TestPorts.Take()}" + Root, "https:");
        await FailAsync($"status --endpoints 127.0.0.1:{port} --timeout 60", "https://");
    }

    [Fact]
    public async Task A_new_user_inherits_nothing_from_another_one()
    {
        const string Add = "user add shop --prefix shop/ --bucket photos" + Root;
        var port = TestPorts.Take(4);
        await using var host = await FoundAsync(port);
        await FailAsync("user add Root" + Root, "only in case");
        await SucceedAsync("role add user:shop --all-data" + Root);

        foreach (var flags in new[] { Root, $"{Root} --endpoints https://127.0.0.1:{port}" })
        {
            var outputs = await Task.WhenAll(SucceedAsync(Add), SucceedAsync(Add));
            Assert.Single(outputs, text => text.Contains("aws_secret", StringComparison.Ordinal));
            await FailAsync("put other 1" + Shop, "permission denied");
            await SucceedAsync("user remove shop" + flags);
            await FailAsync(Add, "synod certs revoke shop");
            await SucceedAsync("certs revoke shop" + Root);
        }
        await SucceedAsync(Add);
        await SucceedAsync("put shop/a 1" + Shop);
    }

    [Fact]
    public async Task Each_flag_names_its_store_and_a_pattern_is_refused()
    {
        await using var node = await SynodNode.StartAsync(Embedded(out var at));

        var added = await SucceedAsync("user add zoo --prefix zoo --prefix s3/a/ --zookeeper /shop/ --zodb 1" + at);

        Assert.Contains(
            "readwrite prefix s3/a/ (only keys), readwrite key zeo/1, readwrite prefix zoo, readwrite subtree /shop",
            added, StringComparison.Ordinal);
        Assert.Contains("readwrite key zookeeper", await SucceedAsync("role add tree --zookeeper" + at));
        Assert.DoesNotContain("subtree", await SucceedAsync("user revoke zoo --zookeeper /shop" + at));
        await FailAsync("user add zoo --zookeeper shop" + at, "a path such as /shop");
        await FailAsync("user add zoo --prefix shop:*" + at, "takes no pattern");

        // The calls of etcd show and grant only keys.
        using var http = new HttpClient();
        using var request = new StringContent("""{"role":"user:zoo"}""");
        using var answer = await http.PostAsync($"{at.Split(' ')[2]}/v3/auth/role/get", request);
        Assert.Equal(2, JsonNode.Parse(await answer.Content.ReadAsStringAsync())!["perm"]!.AsArray().Count);
    }

    [Theory]
    [InlineData("user add carl:hunter2")]
    [InlineData("user password carl:hunter2")]
    [InlineData("user remove carl:hunter2")]
    [InlineData("user add carl hunter2")]
    [InlineData("user add carl -phunter2")]
    [InlineData("user add carl --new-user-password=hunter2")]
    [InlineData("user add --new-user-password hunter2 carl")]
    public async Task A_password_in_the_form_of_another_tool_is_refused_and_not_shown(string line)
    {
        await using var node = await SynodNode.StartAsync(Embedded(out var at));
        using var text = new StringWriter();

        Assert.Equal(2, await CommandLine.SynodCommandLine.RunAsync((line + at).Split(' '), text, text));

        Assert.DoesNotContain("hunter2", text + await SucceedAsync("user list" + at), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Only_the_password_itself_logs_in()
    {
        var options = Embedded(out var at);
        options.RequireAuth = true;
        options.RootPassword = new string('x', 72);
        await using var node = await SynodNode.StartAsync(options);
        var root = $" --user root:{options.RootPassword}";
        await File.WriteAllTextAsync(PathOf("password"), "short");
        await SucceedAsync("user add sue --password-file ~/password" + at + root);

        await FailAsync($"status{at}{root}y", "authentication failed");
        await FailAsync($"status{at} --user sue:short\0short", "authentication failed");
    }

    [Fact]
    public async Task An_access_key_ends_with_the_certificate_that_has_created_it()
    {
        await using var host = await FoundAsync(TestPorts.Take(4));
        await SucceedAsync("user add shop --bucket photos" + Root);
        await SucceedAsync("access-key create --label own --profile ~/prod/users/shop");

        await SucceedAsync("certs revoke shop" + Root);

        var keys = await SucceedAsync("access-key list --for shop --profile ~/prod");
        Assert.Matches("\tvalid\t\n.*\tended\town\n$", keys);
    }

    /// <summary>The cluster does not store such a revocation, because that authority can take it back.</summary>
    [Fact]
    public async Task An_access_key_ends_also_if_the_list_of_another_authority_revokes_its_certificate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var (begin, end) = (DateTimeOffset.UtcNow.AddHours(-1), DateTimeOffset.UtcNow.AddDays(1));
        var request = new CertificateRequest("CN=Company", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        using var authority = request.CreateSelfSigned(begin, end);
        request = new CertificateRequest("CN=shop", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        using var shop = request.Create(authority, begin, end, [1]);
        using var server = request.Create(authority, begin, end, [2]);
        await File.WriteAllTextAsync(PathOf("key"), key.ExportPkcs8PrivateKeyPem());
        await File.WriteAllTextAsync(PathOf("ca"), authority.ExportCertificatePem());
        await File.WriteAllTextAsync(PathOf("shop"), shop.ExportCertificatePem());
        await File.WriteAllTextAsync(PathOf("server"), server.ExportCertificatePem());
        await File.WriteAllTextAsync(PathOf("password"), "secret");
        var list = new CertificateRevocationListBuilder();
        await File.WriteAllBytesAsync(PathOf("revoked"), list.Build(authority, 1, end, HashAlgorithmName.SHA256));
        var port = TestPorts.Take();
        var options = NodeWithApis.Read(
            PathOf("data"), "--cert-file", PathOf("server"), "--key-file", PathOf("key"), "--client-cert-auth",
            "--trusted-ca-file", PathOf("ca"), "--client-crl-file", PathOf("revoked"), "--bcrypt-cost=4",
            "--root-password-file", PathOf("password"), $"--listen-s3-urls=https://127.0.0.1:{port}");
        var root = $" --endpoints {options.ListenClientUrls[0]} --user root:secret";
        await using (await NodeWithApis.StartAsync(options, Deadline))
        {
            await SucceedAsync("user add shop --bucket photos --timeout 60" + root);
            await SucceedAsync(
                $"access-key create --label own --endpoint https://127.0.0.1:{port} --cacert ~/ca --cert ~/shop "
                + "--key ~/key");
            Assert.EndsWith("\tvalid\town\n", await SucceedAsync("access-key list --for shop" + root));
        }

        list.AddEntry(shop);
        await File.WriteAllBytesAsync(PathOf("revoked"), list.Build(authority, 2, end, HashAlgorithmName.SHA256));

        await using var restarted = await NodeWithApis.StartAsync(options, Deadline);
        Assert.Matches("\tvalid\t\n.*\tended\town\n$", await SucceedAsync("access-key list --for shop" + root));
    }

    [Fact]
    public async Task A_backup_has_the_permissions_but_no_key_that_signs()
    {
        await using var host = await FoundAsync(TestPorts.Take(4));
        await SucceedAsync("user add shop --bucket photos --prefix zoo --zookeeper /shop" + Root);
        var key = host.Store.State.Store.Access.TokenKey;
        await SucceedAsync("backup ~/saved --profile ~/prod");
        await SucceedAsync("snapshot save ~/saved.db --profile ~/prod");

        foreach (var (command, file) in new[] { ("restore", "saved"), ("snapshot restore", "saved.db") })
        {
            Assert.Equal(-1, (await File.ReadAllBytesAsync(PathOf(file))).AsSpan().IndexOf(key.Span));
            var peer = $"http://127.0.0.1:{TestPorts.Take()}";
            await SucceedAsync($"{command} ~/{file} --name n1 --data-dir ~/{file}.d --initial-cluster n1={peer}");
            Assert.EndsWith("format 9", File.ReadLines(PathOf($"{file}.d/identity")).First(), StringComparison.Ordinal);
            var options = NodeWithApis.Read(
                PathOf($"{file}.d"), "--name", "n1", "--listen-peer-urls", peer, "--initial-cluster", $"n1={peer}");
            await using var restored = await NodeHost.StartAsync(options, NullLoggerFactory.Instance, Deadline);
            Assert.Equal(
                [GrantStore.S3, GrantStore.Keys, GrantStore.ZooKeeper],
                restored.Store.State.Store.Access.Roles["user:shop"].Select(static grant => grant.Store));
        }
    }

    [Fact]
    public async Task An_embedded_node_refuses_its_first_anonymous_request()
    {
        var options = Embedded(out var at);
        options.RequireAuth = true;
        await Assert.ThrowsAsync<NodeStartException>(() => SynodNode.StartAsync(options));
        options.RootPassword = "secret";
        await using var node = await SynodNode.StartAsync(options);

        await FailAsync("put k v" + at, "etcdserver");
        Assert.Empty(await SucceedAsync("get k --user root:secret" + at));
        await FailAsync("put k v" + at, "this cluster has users");
    }

    [Fact]
    public async Task An_open_cluster_is_maintained_and_closed_without_another_tool()
    {
        await using var node = await SynodNode.StartAsync(Embedded(out var at));
        await File.WriteAllTextAsync(PathOf("password"), "secret\r\n");
        using var http = new HttpClient();
        using var alarm = new StringContent("""{"action":"ACTIVATE","memberID":1,"alarm":"CORRUPT"}""");
        using var raised = await http.PostAsync($"{at.Split(' ')[2]}/v3/maintenance/alarm", alarm);

        Assert.Matches("^CORRUPT", await SucceedAsync("alarm list" + at));
        Assert.Matches("^No alarm", await SucceedAsync("alarm clear" + at));
        await SucceedAsync("put k 1" + at);
        await SucceedAsync("compact 2" + at);
        Assert.Matches("revisions 2 to ", await SucceedAsync("hash" + at));
        await SucceedAsync("user add root --password-file ~/password" + at);
        Assert.Matches("readwrite prefix rows/tickets/", await SucceedAsync("user add sue --rows tickets" + at));
        await SucceedAsync("auth enable" + at);
        await FailAsync("get k" + at, "this cluster has users");
        await SucceedAsync("user password root --user root:secret" + at);
        await FailAsync("get k --user root:secret" + at, "authentication failed");
    }

    private SynodNodeOptions Embedded(out string flags)
    {
        var url = $"http://127.0.0.1:{TestPorts.Take()}";
        flags = $" --endpoints {url} --timeout 60";
        return new SynodNodeOptions { DataDirectory = PathOf("data"), ClientUrl = url };
    }

    private async Task<NodeHost> FoundAsync(int port)
    {
        var peer = $"https://127.0.0.1:{port + 1}";
        await SucceedAsync($"setup new ~/prod n1={peer} --serve s3 --set bcrypt-cost=4");
        await SucceedAsync("init --config-file ~/prod/members/n1/synod.yaml --data-dir ~/data");
        var options = NodeWithApis.Read(
            PathOf("data"), "--config-file", PathOf("prod/members/n1/synod.yaml"), "--listen-peer-urls", peer,
            "--backup-dir", PathOf("backups"),
            "--certs", PathOf("prod/members/n1/certs"), $"--listen-s3-urls=https://127.0.0.1:{port + 3}");
        var host = await NodeHost.StartAsync(
            options with { ListenClientUrls = options.AdvertiseClientUrls }, NullLoggerFactory.Instance, Deadline);
        using var http = new HttpClient();
        while (await Record.ExceptionAsync(() => http.GetStringAsync($"http://127.0.0.1:{port + 2}/readyz")) != null)
        {
            await Task.Delay(20, Deadline);
        }
        return host;
    }
}
