namespace Synod.Engine.Requests;

/// <summary>Why a request has no result. Each value says whether the command may have been carried out.</summary>
internal enum Failure
{
    /// <summary>Not done: a queue of this node is full.</summary>
    TooManyRequests,

    /// <summary>Not done: no leader was known while the request waited, and the command never left this node.</summary>
    NoLeader,

    /// <summary>Unknown: the command left this node, and no answer came in time. It may still be carried out.</summary>
    TimedOut,

    /// <summary>Unknown: this node stopped, or its session was replaced, while the command was under way.</summary>
    Stopped,

    /// <summary>Not done: the node stopped or failed before the command left it.</summary>
    NotServing,

    /// <summary>
    /// Not done: this node does not belong to a cluster, because its first start is not complete or the other members
    /// do not know its data directory. Its own state is empty and must not be taken for the state of the cluster.
    /// </summary>
    NotMember,

    /// <summary>Not done: the disk of this node is full. Commands are accepted again when there is space.</summary>
    NoSpace,

    /// <summary>Not done: the client asks for more than a limit allows, or reads too slowly.</summary>
    LimitExceeded,

    /// <summary>
    /// The answer could not be built: an exception ended the request. A command was carried out all the same.
    /// </summary>
    AnswerFailed,

    /// <summary>Not done: the caller may not do this.</summary>
    NotAllowed,

    /// <summary>Not done: the caller is anonymous, but the cluster requires a user.</summary>
    NotAuthenticated,

    /// <summary>Not done: the caller's password or token is wrong, or no longer valid.</summary>
    BadCredentials,

    /// <summary>
    /// Unknown: the client session does not remember the outcome of this command, or the session is closed. The request
    /// did not run the command, but an earlier attempt may have.
    /// </summary>
    OutcomeForgotten,

    /// <summary>
    /// Not done: the read needs a value that is damaged on this node's disk. The node fetches it from a peer, so a
    /// retry can succeed.
    /// </summary>
    ValueDamaged,

    /// <summary>
    /// Not done: the request needs a value that is damaged, and no member has sent a copy. It fails until a client
    /// replaces or deletes the key.
    /// </summary>
    ValueLost,
}
