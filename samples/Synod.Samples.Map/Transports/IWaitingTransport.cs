using Synod.Paxos.Drivers;

/// <summary>A transport on which the host's loop can sleep between two turns.</summary>
internal interface IWaitingTransport : ITransport
{
    /// <summary>Returns when a frame has arrived, or after the timeout.</summary>
    void WaitForFrame(TimeSpan timeout);
}
