using System.Diagnostics;
using Synod.Server.Actions;
using Synod.Server.CommandLine;
using Synod.Server.Trust;

namespace Synod.Server.Setup.Deploy;

/// <summary><c>synod setup deploy</c>: takes the steps that the <see cref="DeploymentPlanner"/> choose.</summary>
internal sealed class Deployment(
    ClusterFolder folder, RemoteMachines remotes, DeploymentOptions options, TextWriter output,
    CancellationToken cancellation)
{
    /// <summary>Ends a deployment whose changes another program keeps undoing.</summary>
    private const int StepsMax = 1000;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan AdditionWaitMax = TimeSpan.FromSeconds(10);

    private readonly DeploymentSurvey _survey = new(folder, remotes, options, cancellation);
    private string? _lastLine;

    public async Task<int> RunAsync()
    {
        var state = await _survey.LookAsync().ConfigureAwait(false);
        var plan = DeploymentPlanner.Plan(state);
        PrintPlan(plan);
        if (options.IsDry)
        {
            output.WriteLine("Nothing was changed.");
            return plan is [.., { Kind: StepKind.Stop }] ? ExitCode.Failed : ExitCode.Ok;
        }
        if (options.StartsAgain)
        {
            await EndStopAsync().ConfigureAwait(false);
        }
        await ConvergeAsync(state).ConfigureAwait(false);
        output.WriteLine("The machines have what the folder says, and the cluster is at full strength.");
        if (options.Backup is not null)
        {
            output.WriteLine("Users, passwords and permissions are those of the backup, so revoke again what you have "
                + "revoked since. S3 clients need new access keys.");
        }
        return await ReplaceAuthorityAsync().ConfigureAwait(false);
    }

    private static UserErrorException Failure(string reason) => new(reason, ExitCode.Failed);

    private void PrintPlan(List<DeploymentStep> plan)
    {
        output.WriteLine(plan.Count == 0 ? "No machine differs from the folder." : "Plan:");
        plan.ForEach(step => output.WriteLine($"  {step}"));
        foreach (var member in _survey.Plan.Members)
        {
            if (_survey.MachineOf(member)?.Facts is { } facts
                && ProgramFolder.KeptNote(facts, options.Program) is { } note)
            {
                output.WriteLine($"{member.Name}: {note}");
            }
        }
    }

    private async Task EndStopAsync()
    {
        foreach (var machine in _survey.StoppedMachines)
        {
            await machine.EndStopAsync().ConfigureAwait(false);
        }
        folder.EndStop();
    }

    private async Task ConvergeAsync(DeploymentState state)
    {
        var sinceStep = Stopwatch.StartNew();
        var taken = 0;
        while (DeploymentPlanner.Plan(state) is [var step, ..])
        {
            if (taken == StepsMax)
            {
                throw Failure($"stopped after {StepsMax} steps, because this one is still due: {step}");
            }
            if (await TakeAsync(step).ConfigureAwait(false) is not { } obstacle)
            {
                sinceStep.Restart();
                taken++;
            }
            else if (sinceStep.Elapsed < options.WaitMax)
            {
                cancellation.ThrowIfCancellationRequested();
                Report($"  waiting, because {obstacle}");
                await Task.Delay(PollInterval, cancellation).ConfigureAwait(false);
            }
            else
            {
                throw Failure($"stopped after {options.WaitMax.TotalSeconds:0} s, because {obstacle.TrimEnd('.')}. See "
                    + $"synod check {folder.ProfileFlag}, and repeat this command");
            }
            state = await _survey.LookAsync().ConfigureAwait(false);
        }
    }

    /// <returns>Null if the step is done; otherwise what it waits for.</returns>
    private async Task<string?> TakeAsync(DeploymentStep step)
    {
        switch (step.Kind)
        {
            case StepKind.Stop:
                throw Failure($"stopped, because {step.Detail}");
            case StepKind.Wait:
                return step.Detail;
            case StepKind.Found:
                Report($"{step}");
                folder.EndFounding();
                return null;
            case StepKind.Retire:
                Report($"{step}");
                await RetireAsync(_survey.Plan.Retired.First(each => each.Name == step.Member)).ConfigureAwait(false);
                return null;
            case StepKind.Remove:
                Report($"{step}");
                await RemoveAsync(step.Member).ConfigureAwait(false);
                return null;
            default:
                return await TakeOnMachineAsync(step).ConfigureAwait(false);
        }
    }

    private async Task<string?> TakeOnMachineAsync(DeploymentStep step)
    {
        var member = _survey.Plan.Members.Concat(_survey.Plan.Adding).First(each => each.Name == step.Member);
        var machine = _survey.MachineOf(member)!;
        if (machine.NeedsUpload && step.Kind is not (StepKind.Refresh or StepKind.Repair))
        {
            // A copy takes long, so the step is planned again afterwards.
            Report($"{member.Name}: copy the program");
            await machine.UploadAsync().ConfigureAwait(false);
            return null;
        }
        if (step.Kind == StepKind.Start && machine.WasStarted)
        {
            throw Failure($"stopped, because {member.Name} does not stay up. Remove the cause, and repeat this "
                + $"command. Its log ends with:\n{await machine.ReadLogAsync().ConfigureAwait(false)}");
        }
        if (step.Kind is StepKind.DrainAndRestart or StepKind.Restart && machine.WasStarted)
        {
            throw Failure($"stopped, because {member.Name} differs again after its start: {step.Detail}. If you have "
                + "changed the folder meanwhile, repeat this command");
        }
        Report($"{step}");
        switch (step.Kind)
        {
            case StepKind.Prepare:
                await machine.PrepareAsync(options.Backup, options.Origin).ConfigureAwait(false);
                return null;
            case StepKind.Refresh:
                await machine.RefreshAsync().ConfigureAwait(false);
                return null;
            case StepKind.Repair:
                await machine.RepairAsync().ConfigureAwait(false);
                return null;
            case StepKind.Add:
                return await AddAsync(member).ConfigureAwait(false);
            default:
                return await RestartAsync(step, machine).ConfigureAwait(false);
        }
    }

    private async Task<string?> RestartAsync(DeploymentStep step, MemberMachine machine)
    {
        var drains = step.Kind == StepKind.DrainAndRestart;
        var drain = drains ? _survey.Cluster.DrainAsync(step.Member, isUndo: false) : Task.CompletedTask;
        if (await TryAsync(drain).ConfigureAwait(false) is { } refusal)
        {
            return refusal;
        }
        try
        {
            await machine.RestartAsync().ConfigureAwait(false);
        }
        catch (RemoteException) when (drains)
        {
            // The member can still run. Its drain would then keep the cluster below full strength.
            if (await TryAsync(_survey.Cluster.DrainAsync(step.Member, isUndo: true)).ConfigureAwait(false) is { } why)
            {
                Report($"{step.Member} may stay drained: {why}");
            }
            throw;
        }
        return null;
    }

    /// <summary>A refusal can pass, as during an election, so the step is planned again.</summary>
    private static async Task<string?> TryAsync(Task call)
    {
        try
        {
            await call.ConfigureAwait(false);
            return null;
        }
        catch (ClusterException e)
        {
            return e.Message;
        }
    }

    /// <summary>The call waits for the previous change of members, however long that takes.</summary>
    private async Task<string?> AddAsync(PlannedMember member)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(AdditionWaitMax);
        var refusal = await TryAsync(_survey.AccessWith(limit.Token).AddAsync(member)).ConfigureAwait(false);
        cancellation.ThrowIfCancellationRequested();
        return refusal is not null && limit.IsCancellationRequested
            ? $"the cluster has not taken {member.Name} yet; its previous change of members can be incomplete"
            : refusal;
    }

    private async Task RemoveAsync(string name)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(options.WaitMax);
        try
        {
            await _survey.AccessWith(limit.Token).RemoveAsync(name, output).ConfigureAwait(false);
        }
        catch (ClusterException) when (limit.IsCancellationRequested && !cancellation.IsCancellationRequested)
        {
            throw new ClusterException($"the removal of {name} has not finished within the time of --wait. Keep {name} "
                + "and its disk; synod status says what the cluster still needs");
        }
    }

    private async Task RetireAsync(PlannedMember member)
    {
        if (_survey.MachineOf(member) is { } machine)
        {
            await machine.DisableAsync().ConfigureAwait(false);
        }
        else
        {
            Report($"{member.Name} cannot be reached. If it returns, run there: systemctl disable --now synod");
        }
        using var turn = await folder.LockAsync().ConfigureAwait(false);
        folder.Retire(member);
    }

    /// <summary>Takes each step of an open replacement that needs only the members.</summary>
    private async Task<int> ReplaceAuthorityAsync()
    {
        string? last = null;
        while (new ReplacementFiles(folder.CertificatesDirectory).HasBegun)
        {
            var replacement = new AuthorityReplacement(folder.CertificatesDirectory, _survey.Trust, output);
            var (step, names) = await AdvanceAsync(replacement).ConfigureAwait(false);
            if (step == ReplacementStep.Done)
            {
                break;
            }
            var state = await _survey.LookAsync().ConfigureAwait(false);
            var position = $"{step} {string.Join(' ', names)}";
            if (position == last && DeploymentPlanner.Plan(state) is [])
            {
                replacement.Explain(step, names, folder.DeployCommand, options.AreClientsReady);
                return options.AreClientsReady ? ExitCode.Failed : ExitCode.Ok;
            }
            if (step != ReplacementStep.RenewUsers)
            {
                Report(replacement.TitleOf(step));
            }
            last = position;
            await ConvergeAsync(state).ConfigureAwait(false);
        }
        return ExitCode.Ok;
    }

    private async Task<(ReplacementStep, string[])> AdvanceAsync(AuthorityReplacement replacement)
    {
        using var turn = await folder.LockAsync().ConfigureAwait(false);
        return UserFiles.Use(() => replacement.Advance(ignoresClients: false, options.AreClientsReady));
    }

    private void Report(string line)
    {
        if (line != _lastLine)
        {
            output.WriteLine(line);
        }
        _lastLine = line;
    }
}
