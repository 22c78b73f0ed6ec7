// These tests need the executable and a browser.
[assembly: Trait("Category", "System")]
