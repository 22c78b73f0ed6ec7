using Synod.Api.Redis.Protocol;
using Synod.Registers.Requests;

namespace Synod.Api.Redis.Connections;

/// <summary>
/// The errors for requests without a result. The code UNKNOWN is used only if a change may have happened. All other
/// codes say that it did not; they are Redis's codes for similar states, because clients know them.
/// </summary>
internal static class FailureText
{
    private const string CannotLock = " is too small to delete these keys at one moment. Delete fewer keys in each "
        + "command, or one at a time; the command was not executed";

    /// <summary>Returns the error for a change without an outcome.</summary>
    public static string OfChange(RegisterFailure failure) => failure switch
    {
        RegisterFailure.TooManyRequests =>
            "TRYAGAIN too many requests wait on this node or for these keys; the command was not executed",
        RegisterFailure.TooLarge => KnownErrors.LargeRegister,
        RegisterFailure.NoQuorum => KnownErrors.NoQuorumInTime,
        RegisterFailure.NotServing =>
            "LOADING this node starts, stops or has no vote, so use another one; the command was not executed",
        RegisterFailure.NoSpace =>
            "MISCONF the disk of this node is full; the command was not executed",
        RegisterFailure.NoMemory =>
            "OOM command not allowed when used memory > 'maxmemory'. Delete keys, or give all members more memory; "
                + "the command was not executed",
        _ => KnownErrors.UnknownOutcome,
    };

    /// <summary>Returns the error for a deletion of several keys. A full store can still delete fewer.</summary>
    public static string OfDeletion(RegisterFailure failure) => failure switch
    {
        RegisterFailure.NoSpace => "MISCONF the disk of this node is full, and its reserve" + CannotLock,
        RegisterFailure.NoMemory => "OOM the free memory of the registers" + CannotLock,
        _ => OfChange(failure),
    };

    /// <summary>Returns the error for a failed read. A read changes nothing, so the code is never UNKNOWN.</summary>
    public static string OfRead(RegisterFailure failure) =>
        OfChange(failure == RegisterFailure.Unknown ? RegisterFailure.NoQuorum : failure);
}
