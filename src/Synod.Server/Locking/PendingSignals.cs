namespace Synod.Server.Locking;

/// <summary>Signals on their way to the command. As in the kernel, each kind waits at most once.</summary>
internal sealed class PendingSignals
{
    private const int Kinds = 32;

    private int _bits;

    public void Add(int signal) => Interlocked.Or(ref _bits, 1 << signal);

    public int[] Take()
    {
        var bits = Interlocked.Exchange(ref _bits, 0);
        return bits == 0 ? [] : [.. Enumerable.Range(0, Kinds).Where(signal => (bits & (1 << signal)) != 0)];
    }
}
