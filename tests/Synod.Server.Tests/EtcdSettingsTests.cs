using Microsoft.Extensions.Logging;
using Synod.Server.CommandLine;
using Synod.Server.Commands;
using Synod.Server.Serving;

namespace Synod.Server.Tests;

/// <summary>What an existing etcd is started with starts a node, or says what has to change.</summary>
public sealed class EtcdSettingsTests
{
    private static readonly Dictionary<string, string> Nothing = [];

    [Fact]
    public void A_variable_of_etcd_counts_where_Synods_own_is_missing()
    {
        var options = Read(Nothing, new()
        {
            ["ETCD_NAME"] = "etcd",
            ["ETCD_DATA_DIR"] = "/var/lib/etcd",
            ["SYNOD_NAME"] = "synod",
            ["SYNOD_DATA_DIR"] = "",
        });
        Assert.Equal(("synod", "/var/lib/etcd"), (options.Node.Name, options.Node.DataDirectory));
    }

    [Fact]
    public void Settings_without_effect_are_accepted_and_named()
    {
        var options = Read(new() { ["logger"] = "zap", ["pre-vote"] = "true" }, new() { ["ETCD_ENABLE_V2"] = "true" });
        Assert.Equal(["ETCD_ENABLE_V2", "--logger", "--pre-vote"], options.SettingsWithoutEffect);
    }

    [Theory]
    [InlineData("cert-file", "/etc/etcd/server.crt", "needs --key-file")]
    [InlineData("client-cert-auth", "true", "needs --trusted-ca-file")]
    [InlineData("peer-auto-tls", "true", "synod certs")]
    [InlineData("auth-token", "jwt,pub-key=a", "sign-method=ES256")]
    [InlineData("force-new-cluster", "true", "synod snapshot restore")]
    [InlineData("discovery", "https://discovery.etcd.io/1", "--initial-cluster")]
    [InlineData("listen-client-http-urls", "http://localhost:2379", "--listen-client-urls")]
    public void A_setting_that_is_unsafe_to_ignore_is_refused_with_the_remedy(string name, string value, string remedy)
    {
        var sources = SettingSources.Gather(new Dictionary<string, string> { [name] = value }, Nothing, _ => "");
        Assert.Null(ServeOptionsReader.Read(sources, out var errors));
        var line = Assert.Single(errors);
        Assert.StartsWith($"--{name}: ", line, StringComparison.Ordinal);
        Assert.Contains(remedy, line, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("cert-file", "")]
    [InlineData("client-cert-auth", "false")]
    [InlineData("auth-token", "simple")]
    [InlineData("force-new-cluster", "false")]
    [InlineData("proxy", "off")]
    public void The_default_of_such_a_setting_is_accepted(string name, string value) =>
        Assert.Empty(Read(new() { [name] = value }, []).SettingsWithoutEffect);

    [Theory]
    [InlineData("10", 10UL)]
    [InlineData("0", null)]
    [InlineData("18446744073709551615", 1_000_000_000UL)]
    [InlineData("10_000", 10_000UL)]
    [InlineData("0x100", 256UL)]
    [InlineData("+7", 7UL)]
    [InlineData("1.5e+06", 1_500_000UL)]
    public void Every_snapshot_count_of_etcd_is_accepted_in_each_spelling(string text, ulong? count) =>
        Assert.Equal(count, Read(new() { ["snapshot-count"] = text }, []).Node.SnapshotCount);

    [Theory]
    [InlineData("1.5s", 1500)]
    [InlineData(".5m", 30_000)]
    [InlineData("1s1m", 61_000)]
    [InlineData("200000us", 200)]
    [InlineData("1.1h", 3_960_000)]
    public void Times_are_read_as_in_Go(string text, int milliseconds) => Assert.Equal(
        TimeSpan.FromMilliseconds(milliseconds),
        Read(new() { ["watch-progress-notify-interval"] = text }, []).Node.WatchProgressInterval);

    [Fact]
    public void Switches_are_read_as_in_Go() => Assert.False(Read(new() { ["inline-work"] = "f" }, []).RunsInline);

    [Fact]
    public void A_larger_limit_for_requests_is_lowered_with_a_warning()
    {
        var options = Read(new() { ["max-request-bytes"] = "10000000000" }, []);
        Assert.Equal(32 << 20, options.Node.RequestBytesMax);
        Assert.Contains("lowered to 33554432", Assert.Single(options.Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void Etcds_own_file_is_read()
    {
        const string file = """
            # This is the configuration file for the etcd server.
            name: 'n1'
            data-dir: /var/lib/etcd
            wal-dir:
            heartbeat-interval: 200
            listen-client-urls: http://127.0.0.1:1,http://127.0.0.1:2
            log-outputs: [stderr]
            strict-reconfig-check: false
            client-transport-security:
              cert-file:
              client-cert-auth: false
            peer-transport-security:
              client-cert-auth: false
            """;
        var sources = SettingSources.Gather(
            Nothing, new Dictionary<string, string> { ["ETCD_CONFIG_FILE"] = "x" }, _ => file);
        var options = ServeOptionsReader.Read(sources, out var errors);
        Assert.Empty(errors);
        Assert.Equal(("n1", "/var/lib/etcd", 2), (
            options!.Node.Name, options.Node.DataDirectory, options.Node.ListenClientUrls.Count));
        Assert.Equal(TimeSpan.FromMilliseconds(200), options.Node.HeartbeatInterval);
        Assert.Equal(["x: strict-reconfig-check (line 8)"], options.SettingsWithoutEffect);
    }

    [Theory]
    [InlineData("peer-transport-security:\n  cert-file: a", "x: peer-cert-file (line 2): it needs --peer-key-file")]
    [InlineData("nme: a", "x: nme is not a setting")]
    [InlineData("name: [a", "--config-file: x is neither JSON nor YAML")]
    [InlineData("name", "--config-file: x has no settings")]
    [InlineData("client-transport-security: &a\n  client-transport-security: *a",
        "x: client-transport-security is not a setting")]
    [InlineData("name: \"a\\0b\"", "x: name has a null character")]
    [InlineData("{\"name\": \"\\ud800\"}", "--config-file: x is neither JSON nor YAML (line 1)")]
    [InlineData("{\n\"name\" n1}", "--config-file: x is neither JSON nor YAML (line 2): write a colon")]
    [InlineData("{\"data-dir\" = \"d\"}", "--config-file: x is neither JSON nor YAML (line 1): write a colon")]
    [InlineData("{\"name\", \"n1\"}", "--config-file: x is neither JSON nor YAML (line 1): write a colon")]
    [InlineData("{\"name\": \"n1\" \"data-dir\": \"d\"}", "--config-file: x is neither JSON nor YAML (line 1)")]
    [InlineData("""{"data-dir": "C:\ProgramData"}""", "x: data-dir has a control character")]
    public void A_mistake_in_a_yaml_file_is_one_line(string file, string line)
    {
        var sources = SettingSources.Gather(
            new Dictionary<string, string> { ["config-file"] = "x" }, Nothing, _ => file);
        Assert.Null(ServeOptionsReader.Read(sources, out var errors));
        Assert.StartsWith(line, Assert.Single(errors), StringComparison.Ordinal);
    }

    [Fact]
    public void A_misspelt_variable_of_etcd_is_named()
    {
        var variables =
            new Dictionary<string, string> { ["ETCD_DATADIR"] = "x", ["ETCD_LOGGER"] = "zap", ["ETCDCTL_API"] = "3" };
        Assert.Equal(["ETCD_DATADIR"], SettingSources.Gather(Nothing, variables, _ => "").UnknownVariables);
    }

    [Fact]
    public void One_dash_is_as_good_as_two_for_settings_alone()
    {
        Assert.Equal(
            ["serve", "--name", "a", "--logger=zap", "-h", "-x"],
            ServeCommand.WithTwoDashes(["serve", "-name", "a", "-logger=zap", "-h", "-x"]));
        Assert.Equal(["put", "-name", "a"], ServeCommand.WithTwoDashes(["put", "-name", "a"]));
    }

    [Fact]
    public async Task Switches_and_empty_values_are_taken_on_the_command_line()
    {
        using var error = new StringWriter { NewLine = "\n" };
        // The last one is refused, so nothing is started.
        string[] args =
            ["serve", "--enable-v2", "--client-cert-auth=false", "--cert-file=", "--listen-metrics-urls=", "--pre-vote",
            "--log-level=loud"];
        Assert.Equal(2, await SynodCommandLine.RunAsync(args, TextWriter.Null, error));
        Assert.Equal("synod: --log-level: \"loud\" is none of debug, info, warn, error\n", error.ToString());
        Assert.Equal(2, await SynodCommandLine.RunAsync(["serve", "--client-cert-auth"], TextWriter.Null, error));
        Assert.Contains("synod: --client-cert-auth: it needs", error.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void Etcds_names_of_levels_and_formats_are_taken()
    {
        var options = Read(new() { ["log-level"] = "panic", ["log-format"] = "console" }, []);
        Assert.Equal((LogLevel.Critical, LogFormat.Text), (options.LogLevel, options.LogFormat));
    }

    [Theory]
    [InlineData("wal-dir", "/fast", "", "the journal is in --data-dir")]
    [InlineData("enable-v2", "", "False", "version 2")]
    [InlineData("experimental-memory-mlock", "true", "0", "memory is not locked")]
    [InlineData("strict-reconfig-check", "false", "", "always refused")]
    [InlineData("log-outputs", "stderr,/var/log/etcd.log", "default", "/var/log/etcd.log is not written")]
    [InlineData("max-txn-ops", "many", "128", "write a whole number")]
    [InlineData("grpc-keepalive-timeout", "20", "20s", "a time such as 20s")]
    public void A_promise_that_is_not_kept_is_a_warning(string name, string value, string harmless, string text)
    {
        var line = Assert.Single(Read(new() { [name] = value }, []).Warnings);
        Assert.StartsWith($"--{name}: ", line, StringComparison.Ordinal);
        Assert.Contains(text, line, StringComparison.Ordinal);
        Assert.Empty(Read(new() { [name] = harmless }, []).Warnings);
    }

    [Theory]
    [InlineData("2h0m0s", 7_200_000)]
    [InlineData("7200000000000", 7_200_000)]
    [InlineData("500ms", 1_000)]
    [InlineData("0", Timeout.Infinite)]
    [InlineData("0s", Timeout.Infinite)]
    public void Times_for_pings_are_read_as_etcd_reads_them(string text, int milliseconds) => Assert.Equal(
        TimeSpan.FromMilliseconds(milliseconds),
        Read(new() { ["grpc-keepalive-interval"] = text }, []).Node.ClientPingAfter);

    [Fact]
    public void Etcds_settings_for_the_log_have_their_effect()
    {
        var options = Read(new() { ["debug"] = "", ["log-outputs"] = "stdout" }, []);
        Assert.Equal((LogLevel.Debug, true), (options.LogLevel, options.LogsToStandardOutput));
    }

    [Fact]
    public void Addresses_for_HTTP_are_opened_but_not_advertised()
    {
        var node = Read(new() { ["listen-client-http-urls"] = "http://0.0.0.0:2382" }, []).Node;
        Assert.Equal("http://localhost:2379,http://0.0.0.0:2382", string.Join(',', node.ListenClientUrls));
        Assert.Equal("http://localhost:2379", string.Join(',', node.AdvertiseClientUrls));
    }

    [Fact]
    public void The_file_can_have_options_of_sockets()
    {
        var sources = SettingSources.Gather(
            new Dictionary<string, string> { ["config-file"] = "etcd.yaml" }, Nothing,
            _ => "socket-options:\n  reuse-address: true\nmax-request-bytes: 33554432\n");
        Assert.Equal(32 << 20, ServeOptionsReader.Read(sources, out _)!.Node.RequestBytesMax);
    }

    [Fact]
    public void Only_the_default_compaction_yields_to_Kubernetes()
    {
        Assert.True(Read([], []).Node.Compaction.YieldsToKubernetes);
        Assert.False(Read(new() { ["auto-compaction-retention"] = "1" }, []).Node.Compaction.YieldsToKubernetes);
    }

    private static ServeOptions Read(Dictionary<string, string> flags, Dictionary<string, string> variables)
    {
        var options = ServeOptionsReader.Read(SettingSources.Gather(flags, variables, _ => ""), out var errors);
        Assert.Empty(errors);
        return options!;
    }
}
