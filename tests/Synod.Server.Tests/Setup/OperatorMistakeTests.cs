using System.Net;
using Synod.Engine.Membership;
using Synod.Node.Strength;
using Synod.Protocol.Etcd;
using Synod.Server.CommandLine;
using Synod.Server.Setup;
using Synod.Server.Trust;

namespace Synod.Server.Tests.Setup;

[Trait("Category", "Slow")]
public sealed class OperatorMistakeTests : CommandTest
{
    private const string New = "setup new ~/prod n1=127.0.0.1 n2=192.0.2.2 n3=2001:db8::3";

    [Fact]
    public async Task The_output_of_a_build_is_installed_without_other_files()
    {
        await SucceedAsync(New);
        var program = new ProgramFolder(PathOf(""));
        Assert.Throws<UserErrorException>(program.Files);
        string[] files = ["librocksdb.so", "synod", "synod.backup", "n1.key"];
        Array.ForEach(files, file => UserFiles.Write(PathOf(file), ""));

        Assert.Equal(files[..2].Select(PathOf), program.Files());
        Assert.Contains(Of("n1").Commands(), words => words.Contains(Installation.Link)); // Also after a copy by hand.
    }

    [Theory]
    [InlineData("n2", "192.0.2.2")]
    [InlineData("n3", "2001:db8::3")]
    public async Task The_folder_of_another_machine_is_refused(string name, string address)
    {
        await SucceedAsync(New);
        var host = MemberAddress.HostOf(Of(name).Settings)!;

        Assert.Null(MemberAddress.ProblemOf(host, [IPAddress.Parse(address)]));
        var elsewhere = Of(name) with { AddressProblem = MemberAddress.ProblemOf(host, [IPAddress.Loopback]) };
        Assert.Throws<UserErrorException>(elsewhere.Commands);
    }

    [Fact]
    public async Task An_older_folder_is_refused_even_if_the_clock_went_back()
    {
        await SucceedAsync(New);
        FolderStamp.Advance(Of("n1").Folder, DateTimeOffset.UtcNow.AddDays(1));
        var older = Of("n1");
        await SucceedAsync("certs member n1=127.0.0.1 --profile ~/prod");
        var newer = Of("n1");

        Assert.Throws<UserErrorException>((older with { InstalledStamp = newer.Stamp.Own }).Commands);
        Assert.Contains(
            (newer with { InstalledStamp = older.Stamp.Own }).Commands(), words => words.Contains(newer.StampFile));
    }

    [Fact]
    public async Task An_old_copy_stays_refused_after_it_is_written_again()
    {
        await SucceedAsync(New);
        foreach (var file in Directory.GetFiles(PathOf("prod"), "*", SearchOption.AllDirectories))
        {
            UserFiles.Write(PathOf($"copy/{Path.GetRelativePath(PathOf("prod"), file)}"), Read(file));
        }
        await SucceedAsync("setup update --profile ~/prod --renew");
        await SucceedAsync("certs revoke n1 --earlier --offline --profile ~/prod");
        await SucceedAsync("setup update --profile ~/copy --set log-format=json");
        var (installed, copy) = (Of("n1"), Of("n1", "copy"));

        Assert.True(copy.Stamp.Own > installed.Stamp.Own);
        Assert.Matches("newer copy", InstallationRules.Refusal(copy with { InstalledStamp = installed.Stamp.Own }));
        Assert.Matches("is revoked", InstallationRules.Refusal(copy with { Revoked = installed.Revoked }));
    }

    [Fact]
    public async Task Another_program_is_installed_only_while_the_service_is_stopped()
    {
        await SucceedAsync(New);
        var upgrade = Of("n1") with { HasProgram = true, ReplacesProgram = true, InstalledVersion = "0.4.1" };

        Assert.Contains(upgrade.Commands(), words => words is ["mv", _, Installation.NextProgram, _]);
        Assert.Matches("runs another program", InstallationRules.Refusal(upgrade with { IsRunning = true }));
        Assert.Matches("stays 0.4.1", ProgramFolder.KeptNote(upgrade with { ReplacesProgram = false }, offered: null));
    }

    [Theory]
    [InlineData("cluster.yaml")]
    [InlineData("members/n2/synod.yaml")]
    public async Task No_damage_to_a_plan_or_to_installed_settings_ends_in_a_crash(string file)
    {
        await SucceedAsync(New + " --serve redis,s3");
        await SucceedAsync("setup update --profile ~/prod --add n4=192.0.2.4 --remove n3");
        var sound = await File.ReadAllTextAsync(PathOf($"prod/{file}"), Deadline);
        var random = new Random(1);
        var refused = 0;

        for (var i = 0; i < 1000; i++)
        {
            var at = random.Next(sound.Length - 4);
            var text = sound[..at] + random.GetString(",=:'[]9a \n", random.Next(3)) + sound[(at + random.Next(4))..];
            var failure = Record.Exception(() =>
            {
                var values = UserFiles.ParseSettings(text, file);
                (file == "cluster.yaml" ? ClusterPlan.Of(values) : ClusterPlan.OfSettings(values)).Validate();
            });
            Assert.True(failure is null or UserErrorException, $"{text}{failure}");
            refused += failure is null ? 0 : 1;
        }
        Assert.InRange(refused, 1, 999);
    }

    [Fact]
    public async Task A_damaged_list_of_revocations_is_named()
    {
        await SucceedAsync(New);
        UserFiles.Write(PathOf("prod/members/n1/certs/ca.crl"), "-----BEGIN X509 CRL-----");

        Assert.Matches("ca.crl cannot be used", Assert.Throws<UserErrorException>(() => Of("n1")).Message);
    }

    [Fact]
    public async Task Only_new_settings_ask_for_a_restart()
    {
        await SucceedAsync(New);
        var running = Of("n1") with { Present = Of("n1").Settings, IsRunning = true };
        await SucceedAsync("setup update --profile ~/prod --set log-format=json");

        Assert.DoesNotMatch("restart", running.Outcome);
        Assert.Matches("restart", (running with { Settings = Of("n1").Settings }).Outcome);
    }

    [Fact]
    public async Task A_forgotten_profile_and_an_unfinished_replacement_are_named()
    {
        var root = SynodCommandLine.BuildRoot();
        Assert.Null(FolderHints.ForgottenProfile(root.Parse("status"), PathOf("")));
        await SucceedAsync(New);

        Assert.Matches("SYNOD_PROFILE.*prod$", FolderHints.ForgottenProfile(root.Parse("certs user a"), PathOf("")));
        Assert.NotNull(FolderHints.ForgottenProfile(root.Parse("status"), PathOf("prod")));
        Assert.Null(FolderHints.ForgottenProfile(root.Parse("status --endpoints 127.0.0.1:1"), PathOf("")));
        await FailAsync("certs revoke n2 --directory ~/prod/certs", "SYNOD_PROFILE");
        Assert.Matches("not yet revoked", await SucceedAsync("certs revoke n2 --directory ~/prod/certs --offline"));

        var check = root.Parse(["check", "--profile", PathOf("prod")]);
        Assert.Null(FolderHints.OpenReplacement(check));
        new ReplacementFiles(PathOf("prod/certs")).Begin(TimeSpan.FromDays(1));
        Assert.Equal("authority_open", FolderHints.OpenReplacement(check)?.Check);
    }

    [Fact]
    public async Task A_restore_retires_the_old_members_and_works_in_any_order()
    {
        await SucceedAsync(New);

        Assert.Matches(
            "(?s)setup stop.*leases.*--restore", await SucceedAsync("setup new ~/next n1=127.0.0.9 --from ~/prod"));
        var restored = Of("n1", "next");
        Assert.Equal(
            new[] { Of("n1"), Of("n2"), Of("n3") }.Select(static old => old.Certificate!.Value).Order(),
            restored.Revoked.Order());
        Assert.Null(InstallationRules.Refusal(restored));
        Assert.Contains("--no-block", (Of("n1") with { Founding = ["restore", "file"] }).Commands()[^1]);
    }

    [Theory]
    [InlineData("setup update --set log-format=json")]
    [InlineData("certs member n1=127.0.0.1")]
    public async Task A_printed_deployment_names_the_folder_of_the_command(string line)
    {
        await SucceedAsync(New);

        Assert.Matches(@"synod setup deploy --profile \S+prod", await SucceedAsync($"{line} --profile ~/prod"));
    }

    [Fact]
    public async Task The_remedy_for_a_silent_member_is_a_deployment_if_there_is_a_folder()
    {
        await SucceedAsync(New);
        MemberEntry[] members = [new(new(1), 1, "n1", "https://127.0.0.1:2380", MemberRole.Voter)];
        var remedy = Assert.Single(StrengthRules.Weaknesses(members, 0, ["keys"], static _ => null)).Remedy;

        Assert.Matches("member replace", FolderHints.Reword(remedy, folder: null));
        Assert.Matches(
            @"^Run synod setup deploy --profile .*--remove OLD --profile \S+$",
            FolderHints.Reword(remedy, new ClusterFolder(PathOf("prod"))));
    }

    [Fact]
    public async Task A_replacement_by_hand_is_left_to_the_deployment()
    {
        await SucceedAsync("setup new ~/prod n1=127.0.0.1");
        var folder = new ClusterFolder(PathOf("prod"));
        var folders = new MemberFolders(folder, TextWriter.Null);
        Member[] both =
        [
            new() { Name = "n1", PeerURLs = { "https://127.0.0.1:2380" } },
            new() { Name = "n5", PeerURLs = { "https://127.0.0.5:2380" }, IsLearner = true },
        ];

        folders.Placed(both, "n5");
        folders.Replacing("n1", "n5");

        var plan = MemberChanges.Following(folder.ReadPlan(), both);
        Assert.Equal(("n5", "n1"), (Assert.Single(plan.Adding).Name, Assert.Single(plan.Removing)));
    }

    [Theory]
    [InlineData("--remove n1", 2)]
    [InlineData("--add n1=127.0.0.1", 3)]
    [InlineData("--add n5=192.0.2.5", 3)]
    public async Task Half_a_replacement_is_not_taken_back_alone(string words, int size)
    {
        await SucceedAsync(New);
        await SucceedAsync("setup update --profile ~/prod --add n4=192.0.2.4 --remove n1");

        await FailAsync("setup update --profile ~/prod --remove n4", "n1 would leave without a replacement");
        await SucceedAsync($"setup update --profile ~/prod --remove n4 {words}");

        var plan = new ClusterFolder(PathOf("prod")).ReadPlan();
        Assert.Equal(size, plan.Members.Count + plan.Adding.Count - plan.Removing.Count);
    }

    [Fact]
    public async Task A_mistyped_host_is_corrected_until_the_cluster_has_it()
    {
        await SucceedAsync(New);
        var folder = new ClusterFolder(PathOf("prod"));

        await SucceedAsync("setup update --profile ~/prod --remove n3 --add n3=192.0.2.3");
        Assert.True(folder.ReadPlan() is { Members: [_, _, { Host: "192.0.2.3" }], Adding: [], Removing: [] });
        Assert.Contains("192.0.2.3", new IssuedNames(folder.CertificatesDirectory).HostsOf("n3"));

        folder.EndFounding();
        await FailAsync("setup update --profile ~/prod --remove n3 --add n3=192.0.2.33", "another name");
        await SucceedAsync("setup update --profile ~/prod --remove n1 --add n4=192.0.2.44");
        await SucceedAsync("setup update --profile ~/prod --remove n4 --add n4=192.0.2.4");
        Assert.True(folder.ReadPlan() is { Adding: [{ Host: "192.0.2.4" }], Removing: ["n1"] });
    }

    private static byte[] Read(string file) => File.ReadAllBytes(file);

    private Installation Of(string name, string cluster = "prod")
    {
        var folder = PathOf($"{cluster}/members/{name}");
        var files = MemberFiles.Of(UserFiles.ReadSettings($"{folder}/{Installation.SettingsName}"), $"{folder}/certs");
        return new(folder, files.Settings)
        {
            Stamp = FolderStamp.Read(folder),
            Certificate = files.CertificateId,
            Revoked = [.. files.RevokedIds],
        };
    }
}
