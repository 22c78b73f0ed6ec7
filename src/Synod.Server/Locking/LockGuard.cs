using System.ComponentModel;
using System.Diagnostics;
using System.IO.Pipes;
using System.Text;

namespace Synod.Server.Locking;

/// <summary>
/// The process between <c>synod lock</c> and its command. It ends all processes of the command before the lease ends,
/// also if the holder is dead or stopped. It prints nothing, because output can block. See docs/decisions/0119.
/// </summary>
internal sealed class LockGuard(GuardStart start)
{
    /// <summary>It lacks the word "synod", so that <c>pkill synod</c> spares the guard.</summary>
    public const string Name = "lock-guard";

    public const string Argument = "--as-lock-guard";

    public static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(25);

    private readonly StopRule _rule = new(start.TimeToLive);
    private readonly PendingSignals _signals = new();
    private volatile LeaseEnd _end = start.End;
    private volatile bool _isHeld = true;

    public static int Run(string ordersDescriptor, string reportDescriptor)
    {
        ProcessTree.Rename(Name);
        ProcessTree.AdoptOrphans();
        Signals.Handle(static _ => { }); // A service manager signals all processes, and the guard must be the last.
        try
        {
            using var reports = Pipes.Open(reportDescriptor, PipeDirection.Out);
            var orders = new BinaryReader(Pipes.Open(ordersDescriptor, PipeDirection.In));
            var guard = new LockGuard(GuardStart.Read(orders));
            new Thread(() => guard.Listen(orders)) { IsBackground = true }.Start();
            var report = guard.RunCommand();
            reports.Write([(byte)report.End, (byte)report.Code, .. Encoding.UTF8.GetBytes(report.LeftBehind)]);
            return 0;
        }
        catch (IOException)
        {
            return LockExit.Failed; // The holder has died.
        }
    }

    private GuardReport RunCommand()
    {
        using var ties = new ProcessTies();
        if (!_isHeld || !_rule.MayRun(_end.Rest))
        {
            return new(RunEnd.LostBeforeStart);
        }
        int command;
        try
        {
            command = ProcessStart.RunCommand(start.Command, start.Group);
        }
        catch (Win32Exception e)
        {
            return new(RunEnd.NotStarted, e.NativeErrorCode);
        }
        ties.Add(command, start.Group == ProcessStart.NewGroup ? command : start.Group);
        return Watch(command, ties);
    }

    private GuardReport Watch(int command, ProcessTies ties)
    {
        int? exitCode = null;
        string? leftBehind = null;
        while (true)
        {
            var children = ProcessTree.Collect(command);
            exitCode ??= children.ExitCode;
            var isHeld = _isHeld; // It is read first, because the last order can shorten the lease.
            var stop = _rule.Turn(Stopwatch.GetElapsedTime(0), _end.Rest, isHeld, hasExited: exitCode is not null);
            if (!children.HasChildren)
            {
                return new(_rule.IsInterrupted ? RunEnd.Lost : RunEnd.Exited, exitCode!.Value, leftBehind ?? "");
            }
            if (stop is Signals.Terminate && exitCode is not null)
            {
                leftBehind = GuardReport.NamesOf(ProcessTree.Descendants());
            }
            if (stop == Signals.Kill)
            {
                ties.KillAll(); // The kernel kills a group at once, however fast its processes fork.
            }
            if (stop is { } signal)
            {
                ProcessTree.Descendants().ForEach(process => Signals.Send(process.Id, signal));
            }
            else
            {
                ties.SearchIfDue();
            }
            if (exitCode is null)
            {
                Array.ForEach(_signals.Take(), passed => Signals.Send(command, passed));
            }
            // A wait without a limit would miss the end of the lease.
            ProcessTree.Sleep(Tick, exitCode is null ? command : null);
        }
    }

    private void Listen(BinaryReader orders)
    {
        try
        {
            while (true)
            {
                if ((GuardOrder)orders.ReadByte() == GuardOrder.LeaseEnds)
                {
                    _end = LeaseEnd.Read(orders);
                }
                else
                {
                    _signals.Add(orders.ReadByte());
                }
            }
        }
        catch (IOException)
        {
            _isHeld = false;
        }
    }
}
