"""What the checks share: a signer of Twilio's requests, a local server, and stand-ins for a carrier and a checker."""
