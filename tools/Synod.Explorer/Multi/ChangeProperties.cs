namespace Synod.Explorer.Multi;

/// <summary>The properties of a log whose members change.</summary>
public static class ChangeProperties
{
    /// <summary>No configuration chooses two decrees in a slot, and the new one none before it begins.</summary>
    public static Property<ChangeWorld> Agreement { get; } =
        Property.Always<ChangeWorld>("agreement: one decree in each slot", world => world.History.Agrees());

    /// <summary>A replica learns a decree only after the voters of that slot's configuration have chosen it.</summary>
    public static Property<ChangeWorld> OnlyChosenIsLearned { get; } =
        Property.Always<ChangeWorld>("only what is chosen is learned", world => world.History.LearnedIsChosen());

    /// <summary>The new configuration continues the log in some state.</summary>
    public static Property<ChangeWorld> NewMembersChoose { get; } =
        Property.Sometimes<ChangeWorld>("the new members choose", world => world.History.HasNewChosen);

    /// <summary>In some state, quorums of both configurations have voted in the slot after the change.</summary>
    public static Property<ChangeWorld> SomeDecreeIsVoid { get; } = Property.Sometimes<ChangeWorld>(
        "a quorum's decree is void", world => world.History is { HasOldChosenAfterItsEnd: true, HasNewChosen: true });
}
