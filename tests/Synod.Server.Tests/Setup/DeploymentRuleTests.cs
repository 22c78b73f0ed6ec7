using Synod.Server.CommandLine;
using Synod.Server.Setup;
using Synod.Server.Setup.Deploy;

namespace Synod.Server.Tests.Setup;

public sealed class DeploymentRuleTests
{
    private const int Seeds = 300;

    private static readonly Installation s_machine =
        new("", new Dictionary<string, string> { ["name"] = "n1", ["data-dir"] = "/data" });

    private static readonly Installation s_upgraded = s_machine with
    {
        HasProgram = true,
        ReplacesProgram = true,
        InstalledVersion = "0.5.7+abc",
        HasData = true,
        IsRunning = true,
    };

    [Fact]
    [Trait("Category", "Slow")]
    public void A_deployment_is_safe_under_faults_and_ends_without_them()
    {
        var taken = RunWorlds(static state => state);

        Assert.Equal(Enum.GetValues<StepKind>().Except([StepKind.Restart]), taken.Order());
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("a second founding")]
    [InlineData("a restart below full strength")]
    [InlineData("a store can need it")]
    public void The_judges_find_a_planted_bug(string verdict)
    {
        var failure = Record.Exception(() => RunWorlds(state => verdict switch
        {
            "a second founding" => state with { Members = [.. state.Members.Select(m => m with { HasBegun = false })] },
            "a store can need it" =>
                state with { Retired = [.. state.Retired.Select(m => m with { IsRunning = false })] },
            _ when state.Cluster is { } cluster && state.Members.Any(m => m.Changes.Count > 0) =>
                state with { Cluster = cluster with { Weaknesses = [] } },
            _ => state,
        }));

        Assert.Matches(verdict, failure?.Message);
    }

    [Fact]
    public void A_cluster_without_a_spare_restarts_only_with_consent()
    {
        var state = Running("n1", "n2");

        Assert.Equal([StepKind.Stop], KindsOf(state));
        Assert.Equal([StepKind.Restart, StepKind.Restart], KindsOf(state with { AllowsDowntime = true }));
    }

    [Fact]
    public void Consent_to_downtime_skips_no_wait_for_a_weakness_of_the_deployment_itself()
    {
        var silent = Running("n1", "n2", "n3") with { Cluster = null, AllowsDowntime = true };

        Assert.Equal(StepKind.Restart, KindsOf(silent)[0]);
        Assert.Equal(StepKind.Wait, KindsOf(silent with { WasStrong = true })[0]);
    }

    [Fact]
    public void A_member_that_hangs_goes_first_and_needs_no_drain()
    {
        var state = WithDown("n2", Running("n1", "n2", "n3"));

        Assert.Equal(new DeploymentStep(StepKind.Restart, "n2", "a setting"), DeploymentPlanner.Plan(state)[0]);
    }

    [Fact]
    public void The_operator_is_asked_to_stop_a_member_only_at_full_strength()
    {
        var state = Running("n1", "n2", "n3");
        var unmoved = state.Members.Select(static each => each with { Obstacle = $"stop {each.Name}" }).ToList();
        var moved = new MachineState("n1") { HasData = true };

        Assert.Equal([new(StepKind.Stop, Detail: "stop n1")], DeploymentPlanner.Plan(state with { Members = unmoved }));
        Assert.Equal(
            [StepKind.Start, StepKind.Wait, StepKind.Stop],
            KindsOf(WithDown("n1", state with { Members = [moved, .. unmoved[1..]] })));
    }

    [Fact]
    public void Settings_are_repaired_once_and_no_member_restarts_while_they_are_refused()
    {
        var state = Running("n1", "n2", "n3");
        var broken = state.Members[2] with { SettingsProblem = "a file is missing" };

        Assert.Equal(StepKind.Repair, KindsOf(state with { Members = [.. state.Members.Take(2), broken] })[0]);
        Assert.Equal(
            new DeploymentStep(StepKind.Wait, Detail: "n3: a file is missing"),
            DeploymentPlanner.Plan(
                state with { Members = [.. state.Members.Take(2), broken with { WasRepaired = true }] })[0]);
    }

    [Fact]
    public async Task Unreadable_settings_are_replaced_only_on_a_machine_of_this_cluster()
    {
        var own = await SurveyAsync(stamp: "7");

        Assert.True(own.IsSameMember(own.InstalledSettings));
        Assert.Equal(["data-dir", "name"], own.ChangedSettings(own.InstalledSettings));
        Assert.False((own with { InstalledStamp = 0 }).IsSameMember(own.InstalledSettings));
        await Assert.ThrowsAsync<UserErrorException>(() => SurveyAsync(stamp: ""));

        static Task<Installation> SurveyAsync(string stamp) => new MachineSurvey("n1", line => Task.FromResult(
            line.Split(' ') switch
            {
                ["head", .., Installation.SettingsFile] => "name: [",
                ["head", .., var file] when file == s_machine.StampFile => stamp,
                [_, "test", ..] => "yes",
                _ => "",
            })).CompleteAsync(s_machine);
    }

    [Fact]
    public void The_plan_of_an_upgrade_names_the_step_that_ends_the_way_back()
    {
        var state = Running("n1", "n2", "n3");
        var older = state.Members.Select(static each => each with { NeedsUpgrade = true }).ToList();

        Assert.Empty(Named(state));
        Assert.Equal(["n3"], Named(state with { Members = older }));
        Assert.Equal(["n2"], Named(state with { Members = [.. older[..2], older[2] with { IsRunning = false }] }));

        static IEnumerable<string> Named(DeploymentState state) =>
            from step in DeploymentPlanner.Plan(state)
            where $"{step}".Contains("the way back", StringComparison.Ordinal)
            select step.Member;
    }

    [Fact]
    public void Nothing_happens_without_the_locks_of_a_majority()
    {
        MachineState[] members = [new("n1") { HasData = true }, new("n2") { Unreachable = "no route" }];

        Assert.Equal([StepKind.Stop], KindsOf(new(members)));
    }

    [Theory]
    [InlineData("0.5.8+abc", 9, false, null)]
    [InlineData("0.4.445+abc", 8, false, "To go back")]
    [InlineData("0.4.445+abc", 8, true, null)]
    [InlineData("0.4.445+abc", 9, true, "has ended")]
    [InlineData("0.5.6+abc", 9, false, "has ended")]
    [InlineData("0.5.7-modified+abc", 9, false, "another build")]
    [InlineData("0.5.7.123", 9, false, "another build")]
    [InlineData("0.5.7-modified+abc", 9, true, null)]
    public void Only_a_named_program_replaces_a_newer_one_and_only_on_the_way_back(
        string offered, int format, bool isNamed, string? refusal)
    {
        var machine = s_upgraded with { OfferedVersion = offered, DataFormat = format };

        var found = MachineRules.OfProgram(machine, [machine], new() { AllowsDowngrade = isNamed });

        Assert.Matches(refusal ?? "^$", found ?? "");
        Assert.Equal($"the program from 0.5.7+abc to {offered}", machine.ProgramChange);
    }

    [Fact]
    public void The_way_back_is_open_while_a_member_runs_the_older_version_and_for_a_restore()
    {
        var machine = s_upgraded with { OfferedVersion = "0.5.6+abc", DataFormat = 9 };
        var older = machine with { InstalledVersion = "0.5.6+abc", ReplacesProgram = false };
        var emptied = machine with { HasData = false, IsRunning = false };
        var named = new DeploymentOptions { AllowsDowngrade = true };

        Assert.Null(MachineRules.OfProgram(machine, [machine, older], named));
        Assert.NotNull(MachineRules.OfProgram(machine, [machine, older with { IsRunning = false }], named));
        Assert.Null(MachineRules.OfProgram(emptied, [emptied], named));
    }

    [Fact]
    public void All_founders_have_the_same_origin()
    {
        var prepared = s_machine with { HasData = true, FoundedFrom = "", PreparedFrom = "monday" };
        var monday = new DeploymentOptions { Backup = "file", Origin = "monday" };

        Assert.Null(MachineRules.OfOrigin([prepared], founds: true, FoundingKind.Restore, monday));
        Assert.Matches("another --restore", MachineRules.OfOrigin([prepared], founds: true, FoundingKind.Init, new()));
        Assert.Matches(
            "cut short", MachineRules.OfOrigin([prepared with { FoundedFrom = null }], founds: true, null, monday));
        var moved = prepared with { InstalledSettings = new Dictionary<string, string> { ["initial-cluster"] = "n9" } };
        Assert.Matches("other founders", MachineRules.OfOrigin([moved], founds: true, null, monday));
    }

    [Fact]
    public void No_step_touches_a_stopped_cluster()
    {
        var down = new DeploymentState([new("n1") { HasData = true }]) { ProfileFlag = "--profile prod" };

        Assert.Equal(StepKind.Start, KindsOf(down)[0]);
        Assert.Matches(
            "^stop, .*--profile prod --start-again$",
            $"{Assert.Single(DeploymentPlanner.Plan(down with { StaysStopped = true }))}");
        Assert.Matches("synod setup stop", InstallationRules.Refusal(s_machine with { IsStopped = true }));
    }

    [Fact]
    public void A_member_whose_peer_url_has_lost_its_tls_is_not_retired()
    {
        var plan = ClusterPlan.Empty with { Members = [PlannedMember.Parse("n1=127.0.0.1")] };

        var next = MemberChanges.Following(plan, [new() { Name = "n1", PeerURLs = { "http://127.0.0.1:2380" } }]);

        Assert.Equal(plan.Members, next.Members);
        Assert.Empty(next.Retired);
    }

    [Fact]
    public void An_addition_waits_in_the_plan_while_a_namesake_leaves()
    {
        var state = Running("n1", "n2", "n3") with { Adding = [new("n4")] };

        Assert.Equal(StepKind.Add, KindsOf(state)[0]);
        Assert.Equal(StepKind.Wait, KindsOf(state with { Cluster = state.Cluster! with { Leaving = ["n4"] } })[0]);
    }

    [Fact]
    public async Task An_ssh_that_ends_with_the_command_is_reported_as_an_interruption()
    {
        using var error = new StringWriter();

        Assert.Equal(1, await Interruption.ReportAsync(FailAsync, error, new CancellationToken(canceled: true)));
        Assert.Matches("interrupted; repeat", error.ToString());
        await Assert.ThrowsAsync<RemoteException>(
            () => Interruption.ReportAsync(FailAsync, error, CancellationToken.None));

        static Task<int> FailAsync() => throw new RemoteException("n1", "exit code 255", isUnreachable: true);
    }

    [Fact]
    public void A_restore_names_its_backup_and_the_new_keys()
    {
        var state = new DeploymentState([new("n1")]) { MayFound = true, Backup = "monday.backup" };

        Assert.Equal("n1: install, and restore the backup monday.backup", $"{DeploymentPlanner.Plan(state)[0]}");
        Assert.Matches("need new access keys", (s_machine with { Founding = ["restore", "file"] }).Outcome);
    }

    private static HashSet<StepKind> RunWorlds(Func<DeploymentState, DeploymentState> distort)
    {
        HashSet<StepKind> taken = [];
        for (var seed = 0; seed < Seeds; seed++)
        {
            var world = new DeploymentWorld(seed, distort);
            world.Run();
            taken.UnionWith(world.Taken);
        }
        return taken;
    }

    private static DeploymentState Running(params string[] names) => new(
        [.. names.Select(static name =>
            new MachineState(name) { IsRunning = true, HasData = true, Changes = ["a setting"] })])
    {
        Cluster = new ClusterState(names, [], []),
    };

    private static DeploymentState WithDown(string name, DeploymentState state) =>
        state with { Cluster = state.Cluster! with { Weaknesses = [new(name, IsDown: true, "")] } };

    private static List<StepKind> KindsOf(DeploymentState state) =>
        DeploymentPlanner.Plan(state).ConvertAll(static step => step.Kind);
}
