using Synod.Registers;

namespace Synod.Node.Stores.Registers.Calls;

/// <summary>What the calls of an application get from their process. Any thread may use it.</summary>
internal interface ICallHost
{
    TimeProvider Time { get; }

    TimeSpan RequestTimeout { get; }

    /// <summary>The registers of this node; null while it has no vote.</summary>
    IRegisterNode? Voter { get; }

    /// <summary>Null while the node does not run.</summary>
    VoterCalls? OtherVoters { get; }

    ulong NextRandom();

    /// <summary>Runs code of the application on a thread that may block.</summary>
    Task RunAsync(Action code);

    /// <summary>Notes the moment before a request, because the voters cannot count its time to live earlier.</summary>
    ILockTerm BeginTerm();
}

/// <summary>Measures times from a moment, even while the thread pool is blocked or the machine sleeps.</summary>
internal interface ILockTerm
{
    /// <summary>Returns zero if the time is over.</summary>
    TimeSpan RestOf(TimeSpan duration);

    /// <summary>Sets or replaces the deadline of a source.</summary>
    void CancelAfter(CancellationTokenSource source, TimeSpan duration);
}
