using Synod.Transport.Tls;

namespace Synod.Server.Tests.RowTools;

[Trait("Category", "Slow")]
public sealed class ClientUrlTests : RowsTest
{
    private const string Setting = nameof(SynodNodeOptions.AllowDataAccess);

    [Fact]
    public async Task Without_the_setting_even_a_client_that_makes_itself_root_gets_no_data()
    {
        var node = await StartAsync<Billing>(static options => options.AllowDataAccess = false);
        await RunAsync(0, "status");
        await AssertClosedAsync();
        await RequireLoginsAsync();
        await AssertClosedAsync();
        await node.DisposeAsync();
        Assert.Equal(6, Log.CountOf("result=denied"));

        async Task AssertClosedAsync()
        {
            await RefusedAsync(Setting, "export", "-");
            await RefusedAsync(Setting, "put", Bills, "a", BillOf("A"));
            Assert.Contains(Setting, await RunAsync(1, "backup", PathOf("backup")), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Commands_pass_over_a_dead_instance_and_one_without_the_setting()
    {
        int[] ports = [TestPorts.Take(), TestPorts.Take()];
        var starting = StartAsync<Billing>(options => Join(options, "closed"));
        var closed = Endpoint;
        await Task.WhenAll(starting, StartAsync<Billing>(options => Join(options, "open")));
        Endpoint = $"http://127.0.0.1:{TestPorts.Take()},{closed},{Endpoint}";

        Assert.Contains(Bills, await RowsAsync("tables"), StringComparison.Ordinal);
        await RunAsync(0, "backup", PathOf("backup"));

        void Join(SynodNodeOptions options, string name)
        {
            options.Name = name;
            options.AllowDataAccess = name == "open";
            options.Members["closed"] = $"http://127.0.0.1:{ports[0]}";
            options.Members["open"] = $"http://127.0.0.1:{ports[1]}";
        }
    }

    [Fact]
    public async Task With_TLS_the_commands_need_a_certificate()
    {
        var authority = new CertificateAuthority(PathOf("certs"));
        authority.Create(DateTimeOffset.UtcNow, TimeSpan.FromDays(90));
        authority.Issue("one", ["127.0.0.1"], DateTimeOffset.UtcNow, TimeSpan.FromDays(90));
        authority.Issue("sue", [], DateTimeOffset.UtcNow, TimeSpan.FromDays(90));
        await StartAsync<Billing>(options =>
        {
            Endpoint = $"https://127.0.0.1:{TestPorts.Take()}";
            options.Name = "one";
            options.ClientUrl = Endpoint;
            options.CertificatesDirectory = PathOf("certs");
        });
        string[] trust = ["--cacert", authority.AuthorityFile];
        string[] sue = [.. trust, "--cert", authority.CertificateFileOf("sue"), "--key", authority.KeyFileOf("sue")];

        await RunAsync(1, ["rows", "tables", .. trust]);
        Assert.Contains(Bills, await RowsAsync(["tables", .. sue]), StringComparison.Ordinal);
        await RunAsync(0, ["backup", PathOf("backup"), .. sue]);
        await RunAsync(0, ["status", .. sue]);
        Assert.Contains("few_voters", await RunAsync(1, ["check", .. sue]), StringComparison.Ordinal);
    }
}
