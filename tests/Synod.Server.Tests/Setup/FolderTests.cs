using Synod.Protocol.Etcd;
using Synod.Server.Actions;
using Synod.Server.CommandLine;
using Synod.Server.Setup;

namespace Synod.Server.Tests.Setup;

[Trait("Category", "Slow")]
public sealed class FolderTests : CommandTest
{
    private const string New = "setup new ~/prod n1=127.0.0.1 n2=0::1 n3=N3.invalid --serve redis,s3,zodb,zookeeper";

    [Fact]
    public async Task A_folder_has_only_its_own_key_and_only_joins()
    {
        await SucceedAsync(New);

        var keys = Directory.GetFiles(PathOf("prod/members/n3"), "*.key", SearchOption.AllDirectories);
        Assert.Equal("n3.key", Path.GetFileName(Assert.Single(keys)));
        var settings = SettingsOf("prod", "n3");
        Assert.Equal(("existing", "true"), (settings["initial-cluster-state"], settings["require-auth"]));
        Assert.DoesNotContain(new Installation("n3", settings).Commands(), words => words.Contains("init"));
        Assert.DoesNotContain(settings["backup-dir"], Read("prod/members/n3/paths.conf"), StringComparison.Ordinal);
        await FailAsync(New, "is not empty");
    }

    [Fact]
    public async Task The_check_reads_the_certificates_of_users_that_have_never_connected()
    {
        await SucceedAsync(New);
        await SucceedAsync("certs user shop --directory ~/prod/certs --days 2");

        var finding = Assert.Single(IssuedCertificates.Check(PathOf("prod/certs"), DateTimeOffset.UtcNow));
        Assert.Contains("the client shop ends on", finding.Problem, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("n1", "NAME=HOST")]
    [InlineData("root=127.0.0.1", "is not ca or root")]
    [InlineData("n1.=127.0.0.1", "a name has")]
    [InlineData("../n1=127.0.0.1", "a name has")]
    [InlineData("n1=http://127.0.0.1:2380", "https:")]
    [InlineData("n1=0.0.0.0", "the host of the member")]
    [InlineData("n1=127.0.0.1 N1=127.0.0.2", "a name of its own")]
    [InlineData("n1=127.0.0.1 n2=127.0.0.1", "127.0.0.1:2380")]
    [InlineData("n1=127.0.0.1 --serve zeromq", "is none of")]
    [InlineData("n1=127.0.0.1 --set require-auth=false", "cannot be set")]
    [InlineData("n1=127.0.0.1 --set log-levl=warn", "is not a setting")]
    [InlineData("n1=127.0.0.1 --set log-level=loud", "is none of")]
    [InlineData("n1=127.0.0.1 --set data-dir=data", "a full path")]
    [InlineData("n1=127.0.0.1 --set data-dir=/run/synod/data", "below /run")]
    [InlineData("n1=127.0.0.1 --set backup-dir=/var//tmp/backups", "below /var/tmp")]
    [InlineData("n1=127.0.0.1 --set backup-dir=/srv/../tmp", "a full path")]
    [InlineData("n1=127.0.0.1 --set backup-dir=/home/backups", "below /home")]
    [InlineData("n1=127.0.0.1 --set backup-dir=/usr/local/backups", "below /usr")]
    public async Task A_mistake_writes_nothing(string words, string reason)
    {
        await FailAsync($"setup new ~/prod {words}", reason);
        Assert.False(Directory.Exists(PathOf("prod")));
    }

    [Fact]
    public async Task An_update_keeps_the_keys_unless_it_renews()
    {
        const string Key = "prod/members/n2/certs/n2.key";
        await SucceedAsync(New);
        var before = Read(Key);

        await SucceedAsync("setup update --profile ~/prod --set log-format=json");
        Assert.Equal(before, Read(Key));
        await SucceedAsync("setup update --profile ~/prod --renew");
        Assert.NotEqual(before, Read(Key));
        Assert.Equal("json", SettingsOf("prod", "n1")["log-format"]);
    }

    [Fact]
    public async Task A_renewal_covers_root_and_the_applications_that_are_not_revoked()
    {
        await SucceedAsync(New);
        var folder = new ClusterFolder(PathOf("prod"));
        folder.AddUser("shop");
        folder.AddUser("gone");
        await SucceedAsync("certs revoke gone --offline --profile ~/prod");
        string[] files = ["prod/certs/root.crt", "prod/users/shop/shop.crt", "prod/users/gone/gone.crt"];
        var before = Array.ConvertAll(files, Read);

        Assert.Matches("shop has a new certificate", await SucceedAsync("setup update --profile ~/prod --renew"));
        Assert.Equal([false, false, true], files.Select((file, i) => Read(file) == before[i]));
    }

    [Fact]
    public async Task The_settings_of_a_member_give_the_plan_back()
    {
        await SucceedAsync(New + " --set log-format=json --set backup-dir=/mnt/backups");
        var plan = new ClusterFolder(PathOf("prod")).ReadPlan();

        Assert.All(plan.Members, member => Assert.Equal(
            plan.ToFile(), ClusterPlan.OfSettings(SettingsOf("prod", member.Name)).ToFile()));
    }

    [Theory]
    [InlineData("--add n1=127.0.0.9", "another name and address")]
    [InlineData("--add n9=127.0.0.1", "another name and address")]
    [InlineData("--remove n9", "has no member n9")]
    [InlineData("--remove n1,n2,n3", "needs a member")]
    public async Task A_wrong_change_of_members_writes_nothing(string words, string reason)
    {
        await SucceedAsync(New);
        var before = Read("prod/cluster.yaml");

        await FailAsync($"setup update --profile ~/prod {words}", reason);
        Assert.Equal(before, Read("prod/cluster.yaml"));
    }

    [Fact]
    public async Task A_wish_ends_the_opposite_one()
    {
        await SucceedAsync(New);
        var before = Read("prod/cluster.yaml");

        await SucceedAsync("setup update --profile ~/prod --add n4=127.0.0.4 --remove n1");
        Assert.NotEqual(before, Read("prod/cluster.yaml"));
        await SucceedAsync("setup update --profile ~/prod --add n1=127.0.0.1 --remove n4");
        Assert.Equal(before, Read("prod/cluster.yaml"));
    }

    [Fact]
    public async Task A_restore_keeps_the_authority_and_does_not_install_over_an_old_member()
    {
        await SucceedAsync(New);
        await SucceedAsync("setup new ~/next n1=127.0.0.9 --from ~/prod");

        Assert.Equal(Read("prod/certs/ca.crt"), Read("next/members/n1/certs/ca.crt"));
        Assert.Equal("rediss://127.0.0.9:6379", SettingsOf("next", "n1")["listen-redis-urls"]);
        var again = new Installation("n1", SettingsOf("prod", "n1")) { Present = SettingsOf("prod", "n1") };
        again = again with { HasData = true };
        Assert.NotEmpty(again.Commands());
        Assert.Throws<UserErrorException>((again with { Settings = SettingsOf("next", "n1") }).Commands);
        Assert.Throws<UserErrorException>((again with { Founding = ["init"] }).Commands);
    }

    [Theory]
    [InlineData("init")]
    [InlineData("restore")]
    public void A_machine_founds_its_cluster_once(string act)
    {
        var first = new Installation("n1", WithData("/data")) { Founding = [act] };

        Assert.Contains(first.Commands(), words => words.Contains(first.FoundedFile));
        Assert.Throws<UserErrorException>((first with { FoundedFrom = "" }).Commands);
        Assert.Throws<UserErrorException>((first with { HasData = true }).Commands);
        Assert.Throws<UserErrorException>((first with { IsRunning = true }).Commands);
        Assert.Contains((first with { FoundedFrom = "", Founding = [] }).Commands(), words => words[0] == "chown");
    }

    [Fact]
    public void A_new_data_directory_needs_the_data()
    {
        var moved = new Installation("n1", WithData("/new")) { Present = WithData("/old") };

        Assert.Throws<UserErrorException>(moved.Commands);
        Assert.NotEmpty((moved with { HasData = true }).Commands());
    }

    [Fact]
    public void No_secret_is_copied_with_the_program()
    {
        var program = new ProgramFolder(PathOf("synod"));
        string[] own = ["LICENSE", "THIRD-PARTY.txt", "librocksdb.so", "synod"];
        string[] others = ["deploy/synod.service", "monday.backup", "root-password", "prod/certs/ca.key"];
        Array.ForEach([.. own, .. others], file => UserFiles.Write(PathOf($"synod/{file}"), ""));

        Assert.Equal(own, program.Files().Select(Path.GetFileName));
        Assert.Throws<UserErrorException>(() => program.RequireOutside(PathOf("synod/prod")));
    }

    [Fact]
    public async Task A_printed_command_keeps_its_words_as_text() => Assert.Matches(
        """deploy --profile (['"]).*a&b\1""", await SucceedAsync("setup new ~/a&b n1=::1"));

    [Fact]
    public async Task The_folders_follow_a_replacement()
    {
        await SucceedAsync("setup new ~/prod n1=127.0.0.1");
        var folders = new MemberFolders(new ClusterFolder(PathOf("prod")), TextWriter.Null);
        Member[] both =
        [
            new() { Name = "n1", PeerURLs = { "https://127.0.0.1:2380" } },
            new() { Name = "n5", PeerURLs = { "https://127.0.0.5:3380" } },
        ];

        folders.Placed(both, "n5");
        Assert.StartsWith("n1=", SettingsOf("prod", "n5")["initial-cluster"], StringComparison.Ordinal);
        folders.Removed(both, "n1");
        Assert.Equal("https://127.0.0.5:3379", UserFiles.ReadSettings(PathOf("prod/profile.yaml"))["endpoints"]);
        Assert.False(Directory.Exists(PathOf("prod/members/n1")));
        Assert.Throws<UserErrorException>(() => new ClusterFolder(PathOf("prod")).CheckUser("n1", isNew: true));
    }

    [Theory]
    [InlineData("endpoint: 127.0.0.1:1", "status", "endpoint is none of")]
    [InlineData("user: a:b", "del k", "has no endpoints")]
    [InlineData("endpoints: 127.0.0.1:1", "register get k", "has no redis-endpoints")]
    [InlineData("endpoints: 127.0.0.1:1", "objects export ~/file", "has no zeo-endpoints")]
    [InlineData("endpoints: 127.0.0.1:1", "get k --user ann", "without a terminal")]
    public async Task An_incomplete_profile_does_not_fall_back_to_a_default(string text, string line, string reason)
    {
        await File.WriteAllTextAsync(PathOf("own.yaml"), text);
        await FailAsync($"{line} --profile ~/own.yaml", reason);
    }

    [Fact]
    public void A_command_is_built_alone_under_its_own_name() => Assert.All(
        CommandList.All, static each => Assert.Equal(each.Name, Assert.Single(CommandList.Build(each.Name)).Name));

    [Fact]
    public async Task The_help_has_one_short_line_for_each_command()
    {
        var lines = (await SucceedAsync("--help")).Split('\n');
        Assert.All(SynodCommandLine.BuildRoot().Subcommands, command => Assert.InRange(
            Assert.Single(lines, line => line.StartsWith($"  {command.Name} ", StringComparison.Ordinal)).Length,
            20, 80));
    }

    private static Dictionary<string, string> WithData(string path) => new() { ["name"] = "n1", ["data-dir"] = path };

    private string Read(string file) => File.ReadAllText(PathOf(file));

    private Dictionary<string, string> SettingsOf(string cluster, string member) =>
        UserFiles.ReadSettings(PathOf($"{cluster}/members/{member}/synod.yaml"));
}
