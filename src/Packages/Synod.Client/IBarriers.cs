namespace Synod.Client;

/// <summary>Lets processes wait for each other.</summary>
public interface IBarriers
{
    /// <summary>Waits until this many participants have arrived. One that dies while it waits does not count.</summary>
    /// <param name="name">The name of the meeting. Use a new one for each meeting.</param>
    /// <param name="participants">The number of participants, with this one.</param>
    /// <param name="cancellationToken">Leaves without the others.</param>
    /// <exception cref="SynodException">No server answered in time.</exception>
    Task ArriveAsync(string name, int participants, CancellationToken cancellationToken = default);
}
