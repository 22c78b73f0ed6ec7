namespace Synod.Contracts;

/// <summary>A state machine whose commands can take long. See docs/decisions/0076.</summary>
internal interface IPausingStateMachine
{
    CommandPauses Pauses { get; }
}

/// <summary>
/// Counts the work of the running command, and lets the node serve some requests in between. A pause is a call from
/// within the command, so no other command, snapshot or timer sees its state. No result depends on the pauses.
/// </summary>
internal sealed class CommandPauses
{
    /// <summary>A step takes about 25 nanoseconds, so a command pauses every few milliseconds.</summary>
    public const long StepsDefault = 100_000;

    /// <summary>About 50 ms: half of what a node that refuses long writes allows.</summary>
    private const long LongSteps = 2_000_000;

    private Action? _serve;
    private long _stepsBetween;
    private long _left = long.MaxValue;
    private long _spent;
    private long _longCommands;

    /// <summary>The number of commands that have reached <see cref="LongSteps"/>. Any thread may read it.</summary>
    public long LongCommands => Volatile.Read(ref _longCommands);

    /// <summary>Whether the running command has reached <see cref="LongSteps"/>.</summary>
    public bool IsLong => _spent >= LongSteps;

    /// <summary>Whether the caller runs in a pause. The state can then have a part of the command's effects.</summary>
    public bool IsPaused { get; private set; }

    /// <summary>The next command may pause, until <see cref="End"/>.</summary>
    public void Begin(Action serve, long stepsBetween) =>
        (_serve, _stepsBetween, _left) = (serve, stepsBetween, stepsBetween);

    public void End() => (_left, _spent) = (long.MaxValue, 0);

    /// <summary>Counts work, and can pause. The caller must hold nothing that a read overwrites.</summary>
    public void Spend(long steps)
    {
        if ((_left -= steps) < 0)
        {
            Pause();
        }
    }

    private void Pause()
    {
        var wasLong = IsLong;
        _spent += _stepsBetween - _left;
        Volatile.Write(ref _longCommands, _longCommands + (!wasLong && IsLong ? 1 : 0));
        (IsPaused, _left) = (true, long.MaxValue);
        _serve!();
        (IsPaused, _left) = (false, _stepsBetween);
    }
}
