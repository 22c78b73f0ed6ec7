// The transport needs libzmq.
[assembly: Trait("Category", "System")]
