namespace Synod.Engine.Apply;

/// <summary>Counts the work of the apply actor, so that the core notices a stall. Only that actor writes.</summary>
internal sealed class ApplyProgress
{
    private ulong _batchesEnded;
    private ulong _turnsBegun;
    private ulong _turnsEnded;
    private ulong _pauses;

    public ulong BatchesEnded => Volatile.Read(ref _batchesEnded);

    public ulong TurnsBegun => Volatile.Read(ref _turnsBegun);

    public ulong TurnsEnded => Volatile.Read(ref _turnsEnded);

    /// <summary>The pauses of long commands. The actor answers renewals in them, so it is not stalled.</summary>
    public ulong Pauses => Volatile.Read(ref _pauses);

    public void BatchEnded() => Volatile.Write(ref _batchesEnded, _batchesEnded + 1);

    public void BeginTurn() => Volatile.Write(ref _turnsBegun, _turnsBegun + 1);

    public void EndTurn() => Volatile.Write(ref _turnsEnded, _turnsBegun);

    public void Paused() => Volatile.Write(ref _pauses, _pauses + 1);
}
