using Synod.Registers.Contents;
using Synod.Registers.Storage;

namespace Synod.Registers.Requests;

/// <summary>
/// Visits some registers of this node's acceptor in the order of their keys, for statistics. It asks no peer, so a
/// value can be outdated or not chosen. Its methods run on a thread of the node, like those that end a request.
/// </summary>
/// <param name="from">The first possible key.</param>
internal abstract class VisitRequest(byte[] from) : RegisterRequest
{
    /// <summary>About a tenth of a millisecond, during which changes wait.</summary>
    private const int RegistersMax = 1024;

    /// <summary>Whether the walk ends before this key.</summary>
    public abstract bool IsPast(ReadOnlySpan<byte> key);

    /// <summary>Gets a register that has a payload. Returns whether the request may continue.</summary>
    public abstract bool Visit(ReadOnlySpan<byte> key, ReadOnlySpan<byte> payload);

    /// <param name="next">Where the next request continues; null if the walk has ended.</param>
    public abstract void Done(byte[]? next);

    /// <summary>Returns the argument for <see cref="Done"/>.</summary>
    internal byte[]? Run(RegisterTable table)
    {
        var left = RegistersMax;
        for (var at = table.Seek(from, inclusive: true); at.Leaf != 0; at = table.Next(at))
        {
            var register = table.View(at);
            if (IsPast(register.Key))
            {
                return null;
            }
            if (left-- == 0)
            {
                return register.Key.ToArray();
            }
            if (ContentHead.TryRead(register.Value, out var head) && head.HasPayload
                && !Visit(register.Key, register.Value[head.Transactions.End..]))
            {
                left = 0;
            }
        }
        return null;
    }
}
