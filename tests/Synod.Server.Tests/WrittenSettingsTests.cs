using Synod.Server.CommandLine;
using Synod.Server.Serving;

namespace Synod.Server.Tests;

/// <summary>Files and variables as people write them give the clean result, or a line that names the cause.</summary>
public sealed class WrittenSettingsTests
{
    private static readonly string Home = Environment.GetFolderPath(Environment.SpecialFolder.UserProfile);

    [Fact]
    public void Deep_nesting_and_multiplied_aliases_are_refused()
    {
        var lists = Enumerable.Range(1, 40).Select(static n => $"l{n}: &a{n} [*a{n - 1}, *a{n - 1}]\n");
        string[] files = [$"l0: &a0 x\n{string.Concat(lists)}? *a40\n: 1", "name: " + new string('[', 100_000)];

        Assert.All(files, static file => Assert.StartsWith(
            "has more than 16 levels or 16 aliases",
            Assert.Throws<FormatException>(() => SettingsFile.Read(file, out _)).Message, StringComparison.Ordinal));
        Assert.Equal("n1", SettingsFile.Read("name: &n n1\ndata-dir: *n", out _)[1].Text);
    }

    [Fact]
    public void A_tilde_is_the_home_directory()
    {
        var options = Good("data-dir: ~/shop");
        Assert.Equal(Path.Join(Home, "shop"), options.Node.DataDirectory);
        Assert.Empty(options.Warnings);
        Assert.Equal(Path.Join(Home, "shop"), Good("name: a", ("SYNOD_DATA_DIR", "~/shop")).Node.DataDirectory);
    }

    [Theory]
    [InlineData(" ")]
    [InlineData("\r")]
    public void White_space_after_the_value_of_a_variable_is_ignored(string space)
    {
        var options = Good(
            "log-format: text", ("SYNOD_NAME", "n1" + space), ("SYNOD_DATA_DIR", "/data/shop" + space),
            ("SYNOD_INITIAL_CLUSTER", "n1=http://127.0.0.1:1" + space), ("SYNOD_ELECTION_TIMEOUT", "2000" + space),
            ("SYNOD_INITIAL_CLUSTER_STATE", "existing" + space));
        Assert.Equal(
            ("n1", "/data/shop", TimeSpan.FromSeconds(2), true),
            (options.Node.Name, options.Node.DataDirectory, options.Node.ElectionTimeout,
                options.Node.ExpectsExistingCluster));
        Assert.Empty(options.Warnings);
    }

    [Fact]
    public void A_node_keeps_the_directory_and_the_identity_with_which_it_has_run()
    {
        var parent = Directory.CreateTempSubdirectory("synod-test-");
        try
        {
            var written = Directory.CreateDirectory(Path.Join(parent.FullName, "shop ")).FullName;
            var options = Good(
                "log-format: text", ("SYNOD_DATA_DIR", written), ("SYNOD_NAME", "n1 "),
                ("SYNOD_INITIAL_CLUSTER_TOKEN", "shop "));
            Assert.Equal(
                (written, "n1 ", "shop "),
                (options.Node.DataDirectory, options.Node.Name, options.Node.InitialClusterToken));
            Assert.Equal(3, options.Warnings.Count(line => line.Contains("white space", StringComparison.Ordinal)));
        }
        finally
        {
            parent.Delete(recursive: true);
        }
    }

    [Theory]
    [InlineData("name: a\ndata-dir: d\nname: b", "--config-file: x sets name a second time (line 3): remove one")]
    [InlineData("""{"name": "a", "name": "b"}""", "--config-file: x sets name a second time (line 1): remove one")]
    [InlineData("name: a\ndata_dir: d", "x: data_dir is not a setting (line 2); did you mean data-dir?")]
    [InlineData("peer-transport-security:\n\tcert-file: a",
        "--config-file: x is neither JSON nor YAML (line 2): indent with spaces, not with tabs")]
    [InlineData("```yaml\nname: a\n```",
        "--config-file: x is neither JSON nor YAML (line 1): remove the lines with ```")]
    [InlineData("name:\u00A0a\ndata-dir: d",
        "--config-file: x is neither JSON nor YAML (line 1): replace the no-break space after the colon by a space")]
    [InlineData("data-dir: caf\uFFFD",
        "x: data-dir (line 1): the value has bytes that are not UTF-8; save it as UTF-8")]
    public void A_mistake_names_its_cause_and_its_line(string file, string line)
    {
        Assert.Null(ServeOptionsReader.Read(Sources(file), out var errors));
        Assert.Equal([line], errors);
    }

    /// <summary>YAML would take some of these comments for a part of the value.</summary>
    [Theory]
    [InlineData("{\"data-dir\": /* the large disk */ \"/mnt\"}", 1)]
    [InlineData("{\n\"data-dir\": // the large disk\n  \"/mnt\"\n}", 2)]
    [InlineData("{\n\"cors\": [\"http://a\", // the shop\n  \"http://b\"]\n}", 2)]
    [InlineData("{\n\"election-timeout\": 2000 // slow disks\n}", 2)]
    [InlineData("{\n\"name\": \"n1\", // the first\n\"data-dir\": \"/mnt\"\n}", 2)]
    [InlineData("{\n\"name\": \"n1\" // the first\n}", 2)]
    [InlineData("{\n\t\"name\": \"n1\",\n\t// The large disk.\n\t\"data-dir\": \"/mnt\"\n}", 3)]
    [InlineData("/* The first. */\n{\"name\": \"n1\"}", 1)]
    [InlineData("# The first.\n{\"name\":\"n\\\"1\",\"data-dir\":/**/\"/mnt\"}", 2)]
    [InlineData("// The first.\n{\"name\": \"n1\"}", 1)]
    public void A_comment_with_slashes_in_JSON_is_refused_with_its_remedy(string file, int line)
    {
        Assert.Null(ServeOptionsReader.Read(Sources(file), out var errors));
        Assert.Equal([$"--config-file: x is neither JSON nor YAML (line {line}): begin a comment with #"], errors);
    }

    [Theory]
    [InlineData("{\"name\": \"a // b /* c */\"} # d // e", "a // b /* c */")]
    [InlineData("{name: http://a//b}", "http://a//b")]
    [InlineData("name: //server/a // b", "//server/a // b")]
    public void Other_slashes_belong_to_the_value(string file, string value) =>
        Assert.Equal(value, Assert.Single(SettingsFile.Read(file, out _)).Text);

    [Theory]
    [InlineData("name: a\n---\ndata-dir: d", "which are ignored (line 3)")]
    [InlineData("# name: a", "x has no settings")]
    [InlineData("data-dir: $HOME/shop", "[$HOME/shop] is used as written")]
    [InlineData("data-dir: '\"/data\"'", "[\"/data\"] is used as written")]
    public void A_probable_mistake_that_starts_a_node_is_a_warning(string file, string text) =>
        Assert.Contains(text, Assert.Single(Good(file).Warnings), StringComparison.Ordinal);

    [Theory]
    [InlineData("""{"name":"n1","data-dir":"\/d\u00e4\ud83d\ude00","election-timeout":2000}""")]
    [InlineData(
        "{\r\n\t\"name\" : \"n1\",\r\n\t\"data-dir\": \"/dä😀\",\r\n\t\"election-timeout\":\t2000,\r\n}\r\n")]
    [InlineData("\t{\n\t\t\"name\": \"n1\",\t\"data-dir\": \"/dä😀\",\n\t\t\"election-timeout\": 2000\n\t}\t\n")]
    [InlineData("{\"name\":\n\"n1\"\n,\"data-dir\"\n:\"/dä😀\",\"cors\":[\n\t\"*\"\n],\"election-timeout\":2e3}")]
    [InlineData("{data-dir: /dä😀, name: n1, election-timeout: 2000}")]
    public void A_JSON_object_is_read_in_each_layout(string file)
    {
        var node = Good(file).Node;
        Assert.Equal(("n1", 2000), (node.Name, (int)node.ElectionTimeout.TotalMilliseconds));
        Assert.EndsWith("dä😀", node.DataDirectory, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("null")]
    [InlineData("~")]
    [InlineData("it's \"a\": #b")]
    [InlineData("two\nlines")]
    [InlineData(@"C:\Grüße\new")]
    public void A_written_setting_is_read_as_it_was(string value)
    {
        var file = Path.GetTempFileName();
        try
        {
            UserFiles.WriteSettings(file, "A comment", [new("name", value)]);
            Assert.Equal(value, UserFiles.ReadSettings(file)["name"]);
        }
        finally
        {
            File.Delete(file);
        }
    }

    [Fact]
    public void Variables_that_Kubernetes_sets_for_services_are_no_misspelt_settings()
    {
        string[] services = ["SYNOD", "SYNOD_PEERS", "ETCD"];
        string[] endings =
            ["SERVICE_HOST", "SERVICE_PORT", "SERVICE_PORT_CLIENT", "PORT", "PORT_2379_TCP", "PORT_2379_TCP_ADDR"];
        var variables = services.SelectMany(service => endings.Select(ending => $"{service}_{ending}"))
            .Concat(["SYNOD_DATADIR", "SYNOD_REDIS_PORT"]).Select(name => (name, "1"));
        Assert.Equal(["SYNOD_DATADIR", "SYNOD_REDIS_PORT"], Sources("", [.. variables]).UnknownVariables);
    }

    [Theory]
    [InlineData("SYNOD_REQUIRE_AUTHENTICATION", "SYNOD_REQUIRE_AUTH")]
    [InlineData("SYNOD_REQUIREAUTH", "SYNOD_REQUIRE_AUTH")]
    [InlineData("SYNOD_require_auth", "SYNOD_REQUIRE_AUTH")]
    [InlineData("SYNOD_REQURIE_AUTH", "SYNOD_REQUIRE_AUTH")]
    [InlineData("SYNOD_ROOT_PASSWORD", "SYNOD_ROOT_PASSWORD_FILE")]
    [InlineData("SYNOD_DATA_DIRECTORY", "SYNOD_DATA_DIR")]
    [InlineData("SYNOD_CONFIG", "SYNOD_CONFIG_FILE")]
    [InlineData("ETCD_CLIENT_CERT_AUTHENTICATION", "SYNOD_CLIENT_CERT_AUTH")]
    public void A_variable_that_resembles_a_setting_is_refused_without_its_value(string variable, string meant)
    {
        Assert.Null(ServeOptionsReader.Read(Sources("name: a", (variable, "hidden")), out var errors));
        Assert.StartsWith($"{variable} is not a setting; did you mean {meant}?", Assert.Single(errors));
        Assert.DoesNotContain("hidden", errors[0]);
    }

    [Theory]
    [InlineData("SYNOD_VERSION")]
    [InlineData("SYNOD_NAMESPACE")]
    [InlineData("SYNOD_HOME")]
    [InlineData("SYNOD__DataDirectory")]
    [InlineData("ETCD_VERSION")]
    [InlineData("ETCD_HOSTS")]
    [InlineData("ETCD_UNSUPPORTED_ARCH")]
    public void A_variable_of_an_image_or_of_another_program_does_not_stop_the_start(string variable) =>
        Assert.Equal("a", Good("name: a", (variable, "1")).Node.Name);

    [Fact]
    public void A_list_of_members_can_end_with_a_comma_as_in_etcd() =>
        Assert.Single(Good("initial-cluster: default=http://localhost:2380,").Node.InitialCluster);

    private static SettingSources Sources(string file, params (string Name, string Value)[] variables) =>
        SettingSources.Gather(new Dictionary<string, string> { ["config-file"] = "x" },
            variables.ToDictionary(), _ => file);

    private static ServeOptions Good(string file, params (string Name, string Value)[] variables)
    {
        var options = ServeOptionsReader.Read(Sources(file, variables), out var errors);
        Assert.Empty(errors);
        return options!;
    }
}
