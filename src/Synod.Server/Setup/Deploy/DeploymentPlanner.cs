namespace Synod.Server.Setup.Deploy;

/// <summary>
/// Plans a deployment. The caller takes only the first step, looks at the machines and the cluster, and plans again.
/// So a deployment keeps no progress, and can be repeated after an interruption at any point.
/// </summary>
internal static class DeploymentPlanner
{
    /// <summary>With fewer voters, each restart takes the majority away.</summary>
    private const int VotersMin = 3;

    /// <summary>Empty if the machines have what the folder says, and the cluster is at full strength.</summary>
    public static List<DeploymentStep> Plan(DeploymentState state)
    {
        var steps = Steps(state);
        var last = steps.FindLastIndex(step => EndsOlderVersion(state, step));
        if (last >= 0)
        {
            steps[last] = steps[last] with { EndsUpgrade = true };
        }
        var stop = steps.FindIndex(static step => step.Kind == StepKind.Stop);
        return stop < 0 ? steps : steps[..(stop + 1)];
    }

    /// <summary>A copy of the folder can still have its right to found, so one machine can object.</summary>
    public static bool Founds(DeploymentState state) =>
        state is { MayFound: true, Cluster: null } && !state.Members.Any(static member => member.HasBegun);

    private static List<DeploymentStep> Steps(DeploymentState state)
    {
        if (Obstacle(state) is { } obstacle)
        {
            return [Stop(obstacle)];
        }
        // Without an answer, the cluster can need a member that is to leave.
        var staying = state.Members.Where(each => state.Cluster is null || !state.Removing.Contains(each.Name))
            .ToList();
        var reached = staying.FindAll(static member => member.Unreachable is null);
        var running = reached.FindAll(static member => member.IsRunning);
        List<DeploymentStep> steps =
        [
            .. Founding(state),
            .. reached.Except(running)
                .Select(static member => WithSettings(StepKind.Start, member, member.ProgramChange)),
            .. Certificates(state, running),
            .. Membership(state),
            .. from member in running
               where member is { HasOldMemberList: true, HasOldCertificates: false, Changes: [] }
               select new DeploymentStep(StepKind.Refresh, member.Name, "the list of members"),
            .. Repairs(running),
            .. staying.Except(reached).Select(member => Stop(Unreachable(state, member))),
            .. Restarts(state, running),
        ];
        return steps.Count > 0 ? steps : WaitForStrength(state);
    }

    private static bool EndsOlderVersion(DeploymentState state, DeploymentStep step) =>
        step.Kind is StepKind.Start or StepKind.DrainAndRestart or StepKind.Restart or StepKind.Remove
        && state.Members.Any(each => each.Name == step.Member && each.NeedsUpgrade);

    private static string? Obstacle(DeploymentState state)
    {
        // Both clusters would accept writes, and grant the same locks.
        if (state.StaysStopped)
        {
            return "synod setup stop has stopped this cluster, and a restored one can serve in its place. If none "
                + $"does, run synod setup deploy {state.ProfileFlag} --start-again";
        }
        var missed = state.Members.Where(static member => member.Unreachable is not null).ToList();
        // Two deployments exclude each other only if both lock a majority.
        if (missed.Count > 0 && (Founds(state) || missed.Count * 2 >= state.Members.Count))
        {
            return $"{missed[0].Name} cannot be reached: {missed[0].Unreachable}";
        }
        if (!Founds(state) && missed.Count == 0 && !state.Members.Any(static member => member.HasData))
        {
            return "this cluster was founded before, but no member has data. Mount their disks, or restore a backup "
                + "with synod setup new --from";
        }
        return null;
    }

    /// <summary>No founder starts before all are prepared. Otherwise the rest would look like lost disks.</summary>
    private static IEnumerable<DeploymentStep> Founding(DeploymentState state) => !Founds(state) ? [] :
    [
        .. from member in state.Members
           where !member.HasData
           select new DeploymentStep(StepKind.Prepare, member.Name, state.Backup),
        new(StepKind.Found),
    ];

    /// <summary>A weak cluster gets them at once, because old certificates can be the cause.</summary>
    private static List<DeploymentStep> Certificates(DeploymentState state, List<MachineState> running)
    {
        List<DeploymentStep> steps =
        [
            .. from member in running
               where member.HasOldCertificates
               select new DeploymentStep(StepKind.Refresh, member.Name, "certificates"),
        ];
        return steps.Count > 0 && state.WasStrong ? [.. WaitForStrength(state), .. steps] : steps;
    }

    /// <summary>A member leaves only after the new ones vote, so the number of copies never falls.</summary>
    private static IEnumerable<DeploymentStep> Membership(DeploymentState state)
    {
        if (state.Cluster is null && state.Adding.Count + state.Removing.Count + state.Retired.Count > 0)
        {
            yield return Silence(state);
        }
        foreach (var member in state.Retired)
        {
            if (member.IsRunning || state.Cluster?.Leaving.Contains(member.Name) == true)
            {
                yield return Wait($"{member.Name} is removed, but stops by itself only when no store needs it");
            }
            yield return new(StepKind.Retire, member.Name);
        }
        // A member that has joined goes first, so that there is one change at a time.
        foreach (var member in state.Adding.OrderByDescending(each => IsMember(state, each.Name)))
        {
            yield return member switch
            {
                _ when IsMember(state, member.Name) => Wait($"{member.Name} has no vote yet"),
                _ when state.Cluster?.Leaving.Contains(member.Name) == true =>
                    Wait($"an earlier member named {member.Name} is still leaving"),
                { Unreachable: not null } => Stop(Unreachable(state, member)),
                { HasData: true } =>
                    Stop($"the machine of {member.Name} has the data of an earlier member; move it away"),
                _ => new(StepKind.Add, member.Name),
            };
        }
        foreach (var name in state.Removing)
        {
            yield return new(StepKind.Remove, name);
        }
    }

    /// <summary>Such a member refuses its drain, so it gets its settings while it runs.</summary>
    private static IEnumerable<DeploymentStep> Repairs(List<MachineState> running) =>
        from member in running
        let problem = member.SettingsProblem
        where problem is not null
        orderby member.WasRepaired
        select member.WasRepaired ? Wait($"{member.Name}: {problem}") : WithSettings(StepKind.Repair, member, problem);

    private static IEnumerable<DeploymentStep> Restarts(DeploymentState state, List<MachineState> running)
    {
        var weaknesses = state.Cluster?.Weaknesses ?? [];
        // A weak member goes first, because no other one may stop. An interrupted deployment leaves a drained one.
        var due = running.Where(static member => member.Changes.Count > 0)
            .OrderByDescending(member => weaknesses.Any(each => each.Member == member.Name)).ToList();
        if (due.Count == 0)
        {
            yield break;
        }
        var hasSpare = state.Cluster is not { } cluster
            || cluster.Voters.Except(state.Removing).Count() + state.Adding.Count >= VotersMin;
        if (!hasSpare && !state.AllowsDowntime)
        {
            yield return Stop("a restart interrupts a cluster of fewer than three voters; add --allow-downtime");
        }
        var waits = WaitForStrength(state, except: due[0].Name);
        var isForced = state.AllowsDowntime && !state.WasStrong && waits.Count > 0;
        foreach (var wait in isForced ? [] : waits)
        {
            yield return wait;
        }
        foreach (var member in due)
        {
            var isDown = weaknesses.Any(each => each.Member == member.Name && each.IsDown);
            var kind = hasSpare && !isForced && !isDown ? StepKind.DrainAndRestart : StepKind.Restart;
            yield return WithSettings(kind, member, string.Join(", ", member.Changes));
        }
    }

    /// <summary>A step that installs the settings of the folder.</summary>
    private static DeploymentStep WithSettings(StepKind kind, MachineState member, string detail = "") =>
        member.Obstacle is { } obstacle ? Stop(obstacle) : new(kind, member.Name, detail);

    private static List<DeploymentStep> WaitForStrength(DeploymentState state, string? except = null) =>
        state.Cluster switch
        {
            null => [Silence(state)],
            var cluster when cluster.Weaknesses.FirstOrDefault(each => each.Member != except) is { } first =>
                [Wait(first.Text)],
            _ => [],
        };

    private static bool IsMember(DeploymentState state, string name) => state.Members.Any(each => each.Name == name);

    private static string Unreachable(DeploymentState state, MachineState member) =>
        $"{member.Name} cannot be reached: {member.Unreachable}. If its machine is lost, run synod setup update "
        + $"--remove {member.Name} {state.ProfileFlag}";

    private static DeploymentStep Silence(DeploymentState state) =>
        Wait($"the cluster does not answer: {state.Silence}");

    private static DeploymentStep Wait(string reason) => new(StepKind.Wait, Detail: reason);

    private static DeploymentStep Stop(string reason) => new(StepKind.Stop, Detail: reason);
}
