namespace Synod.Objects.Client.Collections;

/// <summary>An object whose changes can be merged with those of another transaction.</summary>
internal interface IMergeable
{
    /// <summary>Merges the changes of this object with others.</summary>
    /// <param name="before">The object without any of the changes.</param>
    /// <param name="theirs">The object with the changes of the other transaction.</param>
    /// <returns>The object with all changes; null if they contradict each other.</returns>
    object? Merge(object before, object theirs);
}
