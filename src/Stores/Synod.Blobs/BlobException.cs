namespace Synod.Blobs;

/// <summary>Why an operation of the object store has no result.</summary>
internal enum BlobFailure
{
    /// <summary>Not done: no quorum answers, or this node does not vote.</summary>
    Unavailable,

    /// <summary>The change may have happened, or may still happen.</summary>
    Unknown,

    /// <summary>Not done: too many operations wait.</summary>
    Busy,

    /// <summary>Not done: the disks or the memory for metadata are full.</summary>
    NoSpace,

    /// <summary>Not done: the versions and parts of one key do not fit into its register.</summary>
    TooLarge,

    /// <summary>No reachable node has the content.</summary>
    Missing,
}

/// <summary>An operation of the object store has failed.</summary>
internal sealed class BlobException(BlobFailure failure, string message) : Exception(message)
{
    /// <summary>The reason.</summary>
    public BlobFailure Failure { get; } = failure;

    /// <summary>With <see cref="BlobFailure.Missing"/>: all members that could have it have answered.</summary>
    internal bool IsLost { get; init; }
}
