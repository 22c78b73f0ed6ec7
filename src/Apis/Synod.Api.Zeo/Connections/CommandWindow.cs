using System.Threading.RateLimiting;
using Synod.Node.Limits;

namespace Synod.Api.Zeo.Connections;

/// <summary>
/// Limits the commands in progress for all clients of one database. Without it, the node would refuse commands, and
/// ZEO can report that only by closing the connection.
/// </summary>
/// <param name="bytesMax">Short and long commands get half each. A command above its half is admitted alone.</param>
internal sealed class CommandWindow(long bytesMax)
{
    /// <summary>
    /// The node's own limit. It is three times the fullest window, because the node counts a command for a moment
    /// after its end. Packs and renewals also bypass the window.
    /// </summary>
    public const long NodeBytesMax = 3L * (MemoryBudget.CommandBytesMax + BudgetBytesMax);

    /// <summary>Commands up to this length have their own budget, so they do not wait behind uploads.</summary>
    private const int ShortCommandBytesMax = 16 * 1024;

    /// <summary>With a larger budget, the last commands could time out behind the first ones on a slow link.</summary>
    private const int BudgetBytesMax = 4 * 1024 * 1024;

    private readonly MessageBudget _short = new(Math.Min(bytesMax / 2, BudgetBytesMax));
    private readonly MessageBudget _long = new(Math.Min(bytesMax / 2, BudgetBytesMax));

    /// <summary>Waits for room. Only a long command is cancelled, because an abort must outlive its client.</summary>
    public ValueTask<RateLimitLease> ReserveAsync(int bytes, CancellationToken closed) => bytes <= ShortCommandBytesMax
        ? _short.ReserveAsync(bytes, CancellationToken.None)
        : _long.ReserveAsync(bytes, closed);
}
