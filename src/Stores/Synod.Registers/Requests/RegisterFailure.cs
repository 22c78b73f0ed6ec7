namespace Synod.Registers.Requests;

/// <summary>Why a request has no result. Each value says whether the change may have happened.</summary>
internal enum RegisterFailure
{
    /// <summary>Not done: a queue of this node is full, or the time has ended behind other requests.</summary>
    TooManyRequests,

    /// <summary>Not done: the key, the change, its outcome or the new content exceeds a limit.</summary>
    TooLarge,

    /// <summary>Not done: no quorum of nodes answered in time, and the change was never proposed.</summary>
    NoQuorum,

    /// <summary>Unknown: the change was proposed, and no answer came in time. It may still happen.</summary>
    Unknown,

    /// <summary>Not done: the node stops, or does not belong to a cluster yet.</summary>
    NotServing,

    /// <summary>Not done: the disk is full.</summary>
    NoSpace,

    /// <summary>Not done: the change function threw an exception. This is a bug in the change function.</summary>
    ChangeFailed,

    /// <summary>Not done: the change needs more memory, and the registers have reached their limit.</summary>
    NoMemory,
}
