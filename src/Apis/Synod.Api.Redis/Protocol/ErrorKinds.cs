using System.Text;
using Synod.Api.Redis.Transactions;

namespace Synod.Api.Redis.Protocol;

/// <summary>The cause of an error.</summary>
internal enum ErrorKind
{
    /// <summary>The command is wrong for its key, or a script has returned the error.</summary>
    Command,

    /// <summary>The command exceeds a fixed limit.</summary>
    Limit,

    /// <summary>The node lacks memory, disk space or room in a queue.</summary>
    Full,

    /// <summary>The node starts, stops or has no vote.</summary>
    NotServing,

    /// <summary>No quorum has answered.</summary>
    NoQuorum,
}

/// <summary>Finds the cause of an error. An outcome has only its bytes, because a peer can have computed it.</summary>
internal static class ErrorKinds
{
    private static readonly byte[] s_aborted = Encoding.ASCII.GetBytes(TransactionChange.Aborted);
    private static readonly byte[] s_watchFailed = Encoding.ASCII.GetBytes(Transaction.WatchFailed);

    /// <param name="error">The error without its minus sign.</param>
    public static ErrorKind Of(ReadOnlySpan<byte> error)
    {
        if (error.StartsWith(s_aborted))
        {
            // The cause can be that of an earlier command, so it says nothing about the present state of the node.
            var cause = error[(error.StartsWith(s_watchFailed) ? s_watchFailed : s_aborted).Length..];
            return KnownErrors.KindOf(cause) == ErrorKind.Limit ? ErrorKind.Limit : ErrorKind.Command;
        }
        if (error.StartsWith("TRYAGAIN "u8) || error.StartsWith("MISCONF "u8) || error.StartsWith("OOM "u8))
        {
            return ErrorKind.Full;
        }
        return error.StartsWith("LOADING "u8) ? ErrorKind.NotServing : KnownErrors.KindOf(error) ?? ErrorKind.Command;
    }
}
