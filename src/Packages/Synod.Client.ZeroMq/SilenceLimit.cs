namespace Synod.Client.ZeroMq;

/// <summary>
/// How long a server can be silent before the next one is used. The time doubles when all servers were silent.
/// Otherwise a client would never get an answer from servers that are busy or far away.
/// </summary>
/// <param name="least">The time at the beginning.</param>
/// <param name="servers">The number of servers.</param>
internal sealed class SilenceLimit(TimeSpan least, int servers)
{
    private const int DoublingsMax = 4;

    private int _silent;

    public TimeSpan Max => least * (1 << Math.Min(_silent / servers, DoublingsMax));

    /// <summary>A server was silent for too long.</summary>
    public void Lengthen() => _silent++;

    /// <summary>A server was heard.</summary>
    public void End() => _silent = 0;
}
