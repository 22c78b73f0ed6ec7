namespace Synod.Objects.Client.Collections;

/// <summary>A part of a collection. Another transaction may change the keys that this one has not used.</summary>
internal interface IMergeable
{
    /// <summary>Whether a transaction that has only read this part depends on other parts instead.</summary>
    bool OnlyLeadsToOthers { get; }

    /// <summary>Whether the transaction might have done something else after the changes of another one.</summary>
    /// <param name="before">The part without any of the changes.</param>
    /// <param name="theirs">The part with the changes of the other transaction.</param>
    bool IsAffected(object before, object theirs);

    /// <summary>Returns the part with the changes of both. This transaction must not be affected.</summary>
    /// <param name="theirs">The part with the changes of the other transaction.</param>
    object Merge(object theirs);
}
