using System.IO.Pipes;
using System.Text;
using Synod.Client.Coordination;
using Synod.Server.Development;

namespace Synod.Server.Locking;

/// <summary>The holder's side of a run: it starts the <see cref="LockGuard"/>, and reports each renewal.</summary>
internal sealed class GuardedRun(LockOptions options, Ownership held, PendingSignals signals)
{
    /// <summary>The guard writes its report at once, and it is shorter than this.</summary>
    private const int NamesBytesMax = 1024;

    /// <summary>A shell can start children before it becomes this process.</summary>
    private readonly List<int> _inherited = ProcessTree.Collect(watched: 0).HasChildren
        ? ProcessTree.Descendants().ConvertAll(static process => process.Id)
        : [];

    private int _guard;
    private int? _guardExitCode;

    /// <summary>Returns when no process of the command is left.</summary>
    public GuardReport Run()
    {
        ProcessTree.AdoptOrphans();
        using var reports = new AnonymousPipeServerStream(PipeDirection.In, HandleInheritability.Inheritable);
        using (var orders = new AnonymousPipeServerStream(PipeDirection.Out, HandleInheritability.Inheritable))
        {
            StartGuard(orders, reports);
            Instruct(orders);
        }
        while (_guardExitCode is null)
        {
            AwaitTick();
        }
        if (reports.ReadByte() is >= 0 and var end)
        {
            var code = reports.ReadByte();
            var names = new byte[NamesBytesMax];
            var count = reports.Read(names);
            return new((RunEnd)end, code, Encoding.UTF8.GetString(names, 0, count));
        }
        while (ProcessTree.Descendants(_inherited) is [_, ..] orphans)
        {
            orphans.ForEach(static process => Signals.Send(process.Id, Signals.Kill));
            AwaitTick();
        }
        return new(RunEnd.GuardDied, _guardExitCode.Value);
    }

    private void StartGuard(AnonymousPipeServerStream orders, AnonymousPipeServerStream reports)
    {
        string[] assembly = Path.GetFileName(Environment.ProcessPath) == "dotnet" ? [DevAdvice.AssemblyFile] : [];
        string[] arguments =
        [
            LockGuard.Name, .. assembly, LockGuard.Argument, orders.GetClientHandleAsString(),
            reports.GetClientHandleAsString(),
        ];
        var variables = ProcessStart.OwnVariables
            .Where(static variable => !variable.AsSpan().StartsWith("SYNOD_TOKEN="u8))
            .Where(variable => options.KeepsUser || !variable.AsSpan().StartsWith("SYNOD_USER="u8))
            .Append(Encoding.UTF8.GetBytes($"SYNOD_TOKEN={held.FencingToken}"));
        // This path names the same release, also if an upgrade has replaced the file during the wait for the lock.
        _guard = ProcessStart.Run(
            [.. "/proc/self/exe"u8], arguments.Select(Encoding.UTF8.GetBytes), variables, ProcessStart.NewGroup);
        orders.DisposeLocalCopyOfClientHandle();
        reports.DisposeLocalCopyOfClientHandle();
    }

    /// <summary>Returns when the guard has ended or the lock is lost.</summary>
    private void Instruct(Stream pipe)
    {
        // Only the process group that the shell knows can use the terminal.
        var group = ProcessTree.Self is { HasTerminal: true } self ? self.Group : ProcessStart.NewGroup;
        var renewal = held.Place.Lease.LastRenewal;
        try
        {
            using var orders = new BinaryWriter(pipe);
            new GuardStart(options.TimeToLive, LeaseEnd.Of(renewal, options.TimeToLive), group, options.Command)
                .Write(orders);
            while (_guardExitCode is null && !held.Lost.IsCancellationRequested)
            {
                if (renewal != held.Place.Lease.LastRenewal)
                {
                    renewal = held.Place.Lease.LastRenewal;
                    orders.Write((byte)GuardOrder.LeaseEnds);
                    LeaseEnd.Of(renewal, options.TimeToLive).Write(orders);
                }
                foreach (var signal in signals.Take().Where(signal => !HasReachedCommand(signal)))
                {
                    orders.Write([(byte)GuardOrder.Signal, (byte)signal]);
                }
                AwaitTick();
            }
            // An early loss means that the key is gone. The next holder may run already, so the command gets no time.
            if (held.Lost.IsCancellationRequested
                && new StopRule(options.TimeToLive).MayRun(renewal.RestOf(options.TimeToLive)))
            {
                orders.Write((byte)GuardOrder.LeaseEnds);
                LeaseEnd.Now.Write(orders);
            }
        }
        catch (IOException)
        {
            // The guard has ended. Its report, or the lack of one, tells the caller how.
        }
    }

    /// <summary>A terminal signals the whole group, and many programs abort at a second Ctrl-C.</summary>
    private bool HasReachedCommand(int signal) => signal is Signals.Interrupt or Signals.Quit
        && ProcessTree.Self.IsInForeground && ProcessTree.Descendants().Exists(process => process.Parent == _guard);

    private void AwaitTick()
    {
        // It polls, because .NET has no event for the end of an adopted process.
        ProcessTree.Sleep(LockGuard.Tick, _guardExitCode is null ? _guard : null);
        var children = ProcessTree.Collect(_guard);
        _guardExitCode ??= children.ExitCode;
        _inherited.RemoveAll(static process => !Signals.Exists(process)); // The command can get such an id.
        if (children.HasStopped)
        {
            Signals.Send(_guard, Signals.Continue);
        }
    }
}
