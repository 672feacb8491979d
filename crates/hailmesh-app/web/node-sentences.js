// What the node says in English, and what the app says in its place: a key of the catalogues.
//
// On the left, `{name}` stands for a value and `{}` for anything. The first template that fits a whole sentence wins.
// tests/web/languages.py checks that the words between them are in the node's sources.

/** @type {Record<string, string>} */
export const SENTENCES = {
  // Notices for a driver.
  "no offer goes out near the home that you have named{}":
    "Riders do not see you this close to your home. Drive on, and they see you again.",
  "riders seem to wait around you, but none has taken your car{}":
    "Riders seem to wait here, but none has taken your car. They may not exist: wait where you usually find rides.",
  "{}this ride is about {km} km, and the rider's node has stated {stated} km{}your bill will ask for {sum} more":
    "This ride is about {km} km, not the {stated} km that the rider stated. Your bill will ask for {sum} more.",
  "{}this ride is about {km} km, and the rider's node has stated {stated} km{}it is worth {sum} more{}":
    "This ride is about {km} km, not the {stated} km that the rider stated. You can ask for {sum} as an extra.",
  "{}: the rider asked for a shorter or another ride than this one{}":
    "The rider booked a different ride from this one, so it has been ended. Do not drive. Nothing is owed.",
  "{}: the rider's node has not said where to come{}":
    "The rider's app has not said where to come, so the ride is cancelled. You are free again.",
  "your prices are {}more than ten times{} what other cars near you ask{}":
    "Your prices are more than ten times those of cars near you. Check them under My car.",
  "your prices are {}less than a tenth of{} what other cars near you ask{}":
    "Your prices are less than a tenth of those of cars near you. Check them under My car.",
  "riders who share an address have booked this car and left it again{}refuses riders from there for {n} min":
    "Riders on one internet connection keep booking you and cancelling. They are refused for {n} min.",
  "{}: the rider ended the ride without signing a bill, and the receipt claims {sum};{}at most {n} s,{}":
    "The rider ended the ride without signing a bill. Your receipt claims {sum}. Riders see you again within {n} s.",
  "{field} of {sum} is capped at {most}, the most that the other prices allow":
    "{field}: {sum} is lowered to {most}, the most that your other prices allow.",
  "check your prices, which are far from the usual ones: {prices}":
    "Check your prices, which are far from the usual ones. {prices}",

  // Notices for a rider.
  "{n} cars near you do not answer and may not exist{}":
    "{n} cars near you do not answer and may not exist. Keep waiting: others are being asked.",
  "your node asks a car for {sum}, more than ten times what others near you take{}":
    "This car costs {sum}, more than ten times what others near you take. Cancel if that is too much.",
  "{}: the driver's node has said nothing since it agreed, so yours has left{} and looks for another":
    "The driver has not answered since agreeing. Cancelled at no cost; looking for another car.",
  "{}: the driver's node has said nothing since it agreed, so yours has left{}":
    "The driver has not answered since agreeing. Cancelled at no cost; ask again for another car.",
  "{}: the driver says that it has arrived, but its car was {n} m away":
    "The driver says that the car is here, but it was {n} m away.",
  "{}: {n} wrong boarding codes were typed, and no more are taken{}":
    "{n} wrong boarding codes were typed. Show the driver the long code instead.",
  "a driver near you refuses your requests for {}": "A driver near you takes no requests from you for now.",
  "{}: the credential of your driver has been revoked;{}": "Your driver is no longer a member.",
  "two drivers have cancelled after they learned where you wait{}":
    "Two drivers cancelled after they learned where you wait. If that worries you, ask from another place.",
  "{}: completed {n} s after you boarded{}":
    "The ride ended {n} s after you got in. If you are not where you wanted to go, press Something is wrong.",

  // Notices for both.
  "{}: the {other} disputes this ride":
    "{other, select, rider {The rider disputes this ride.} other {The driver disputes this ride.}}",
  "{}: the other side has been out of reach for {}":
    "The other side has been out of reach for a while.",
  "{ride}: a new message from the {}": "There is a new message about the ride {ride}. Open it under My rides.",
  "{}: the {other}'s app is too old to take messages":
    "The {other, select, rider {rider's} other {driver's}} app is too old to take messages.",
  "erased other people's contact details from {n} {} that ended more than {} ago":
    "Other people's contact details were erased from {n, plural, one {# old ride} other {# old rides}}.",

  // A co-op.
  "{}so do not get in; you owe nothing":
    "This is not the vehicle that the co-op has checked. Do not get in. You owe nothing.",
  "the vehicle is not the one that its issuer has checked": "This is not the vehicle that the co-op has checked.",
  "{}riders here take only drivers with a credential, and you have none{}":
    "Riders here take only members, and you have no credential.",
  "{}your credential has ended{}": "Your credential has ended.",
  "{}your credential is revoked{}": "Your membership is revoked",
  "{}your credential is for another class of vehicle{}": "You are a member with another kind of vehicle.",
  "{}your credential is for another vehicle{}": "You are a member with another vehicle.",
  "{}your prices are outside the co-op's fare band{}": "Your prices are outside what the co-op allows.",
  "the credential is damaged": "The co-op has sent a credential that cannot be used. Tell its staff.",
  "the credential was made for another driver's key":
    "The co-op has sent a credential that cannot be used. Tell its staff.",
  "the profile is signed by another key{}": "The site does not send the co-op's current settings. Tell its staff.",
  "the profile was altered after it was signed": "The site does not send the co-op's current settings. Tell its staff.",
  "profile {} is not newer than profile {}": "The site does not send the co-op's current settings. Tell its staff.",
  "{}this device's time is wrong by more than ten minutes":
    "The clock of this device differs from the others. Set it to automatic time.",
  "{}: must not be empty": "Fill in your name, the number of your licence and the plate.",
  "street hails are not allowed here": "Rides hailed in the street are not allowed here.",
  "too many complaints wait for the co-op": "Too many complaints wait for the co-op. Try again when it has them.",
  "text{}expected 1 to {} characters": "Say in a few words what happened.",

  // Why a ride has changed or ended.
  "no answer in time": "The request was not answered in time.",
  "the request no longer fits the offer": "The request no longer fits your prices or your car.",
  "another fare was proposed": "Another fare was proposed.",
  "a driver proposed another fare": "Another fare was proposed.",
  "a nearer car took the rider{}": "A nearer car took the rider while cancelling was free.",
  "the rider's request did not fit its real pickup or destination":
    "The rider's request did not fit the real pickup or destination.",
  "a nearer car comes instead{}": "A nearer car comes instead, and the price is not higher. Look for this one.",
  "another car comes, for {sum}": "Another car comes, for {sum}.",
  "no other car was found at that price": "No other car was found at that price.",
  "the driver's node has said nothing since it agreed": "The driver has not answered since agreeing.",
  "the driver did not acknowledge in time": "The driver did not confirm in time.",
  "the driver's hold had run out": "The driver did not confirm in time.",
  "the driver cancelled": "The driver has cancelled",
  "the driver says that you did not come": "The driver says that you did not come.",
  "the driver ended the ride alone": "The driver ended the ride without your signature.",
  "the driver ended the agreement": "The driver has cancelled",
  "the journal was restored or copied{}":
    "This data was copied or restored from a backup, so it cannot agree to rides.",
  "the items do not make this fare": "The items of the bill do not add up to its total.",
  "the rider does not agree to this fare": "The rider does not agree to this fare.",

  // Doubts about a bill.
  "{doubt}: decline it, and the driver can correct it": "{doubt} Decline it, and the driver can correct it.",
  "the items of the bill do not make its total": "The items of the bill do not add up to its total.",
  "the bill charges {sum} for waiting, but the driver never said that the car had arrived":
    "The bill charges {sum} for waiting, but the driver never said that the car had arrived.",
  "the driver ends the ride, but you have not boarded": "The driver ends the ride, but you have not got in.",
  "the bill has extras of {sum}, which you have not agreed to":
    "The bill has extras of {sum}, which you have not agreed to.",
  "the bill charges {n} min of waiting, but the car waited {real} min":
    "The bill charges {n} min of waiting, but the car waited {real} min.",
  "the bill is above {sum}, the most that is paid without asking you":
    "The bill is above {sum}, the most that is agreed without asking you.",
  "the bill charges {sum} for waiting, but the car was {km} km away{}":
    "The bill charges {sum} for waiting, but the car was {km} km away when the driver said that it had arrived.",
  "the bill is for a ride of {n} min, but you were on board for {real} min":
    "The bill is for a ride of {n} min, but you were on board for {real} min.",
  "you have disputed this ride": "You have reported a problem with this ride.",
  "you have declined a bill of {sum} before": "You have declined a bill of {sum} before.",
  "the ride had no destination: only you know whether it was {km} km; {n} min are billed{}for {real} min":
    "The ride had no destination. The bill is for {km} km and {n} min; you were on board for {real} min.",

  // Steps of a ride that are refused.
  "the ride is {}: {}another step comes before this one": "Another step comes before this one.",
  "the ride is {}: {}this can only be done when it is {}": "The ride has moved on, so this is not possible now.",
  "another ride is under way{}": "Another ride is under way. Finish or cancel it first.",
  "too early: possible in {n} s": "Too early: possible in {n} s.",
  "cancelling now costs {sum}: to accept that{}": "Cancelling now costs {sum}. Cancel again to accept that.",
  "{}these 26 characters are not the secret of this ride": "This is not the long code of this ride.",
  "boarding code{}the six digits that the rider says{}":
    "Type the six digits that the rider says, or the 26 characters of the long code.",
  "the rider cannot be reached": "The rider's app did not confirm the code. Try again, or use the long code.",
  "wrong code: 1 try is left": "Wrong code. One try is left.",
  "wrong code: 2 tries are left": "Wrong code. Two tries are left.",
  "no more codes are taken{}": "Too many wrong codes. Ask the rider for the long code.",
  "wrong code": "Wrong code.",
  "the rider's node did not give the secret":
    "The rider's app did not confirm the code. Try again, or use the long code.",
  "no more final fares can be proposed{}": "No more bills can be sent. Wait for the rider, or end the ride alone.",
  "propose the final fare first{}": "Finish the ride first.",
  "{}how far you drove, since the ride had no destination": "The ride had no destination: say how far you drove.",
  "{}at most what your tariff says{}": "That is above your prices. To ask more, change them under My car.",
  "discount{}at most the fare": "A discount cannot be more than the fare.",
  "the driver has sent more than one bill{}": "The driver has sent another bill. Look at it again.",
  "this is not the total that the driver asks for{}": "The driver has sent another bill. Look at it again.",
  "a claim can be agreed to for a day{}": "It is too late to sign this. You can still pay it.",
  "the driver has not proposed a final fare yet": "The driver has not sent a bill yet.",
  "the limit of disputes of this ride is reached": "No more problems can be reported for this ride.",
  "this ride is rated already": "You have rated this ride already.",
  "the key of this ride is erased": "This ride is too old for that.",
  "{}it is the pickup; for a ride without{}": "You are there already: choose another place.",
  "{}a ride is at most 500 km by road": "That is too far: a ride is at most 500 km.",
  "{}a ride of at most 500 km": "That is too far: a ride is at most 500 km.",
  "the destination is {km} km away{}": "The destination is {km} km away. For such a ride, say the most that you pay.",

  // Messages and payment.
  "a ride is paid after its end": "A ride is paid after its end.",
  "a tip follows a completed ride": "You can tip after a completed ride.",
  "the rider has signed no sum{}": "The rider has signed no sum. Say the amount that you have received.",
  "the driver has not said that this ride is paid": "The driver has not confirmed a payment.",
  "the smallest tip is {sum}": "The smallest tip is {sum}.",
  "this ride is paid already": "This ride is paid already.",
  "the other side's app is too old to take messages": "The other side's app is too old to take messages.",
  "the tip cannot be changed again": "The tip cannot be changed again.",
  "no more messages can be sent in this ride": "No more messages can be sent in this ride.",
  "messages end a day after the ride": "Messages end a day after the ride.",
  "{}that is empty or too long{}": "The message is empty or too long.",
  "{}the payment code is empty": "The payment code is empty.",
  "{}the payment code is too long": "The payment code is too long.",
  "{}the payment code has a line break or a hidden character":
    "The payment code has a line break or a hidden character.",
  "{}the payment code is incomplete or damaged{}": "The payment code is incomplete or damaged. Scan or copy it again.",
  "{}the checksum of the payment code is wrong{}": "The payment code is incomplete or damaged. Scan or copy it again.",
  "{}the IBAN has a wrong, missing or extra character": "The IBAN has a wrong, missing or extra character.",
  "{}write the name of the account holder after the IBAN{}":
    "Write the name of the account holder after the IBAN, in at most 70 characters.",
  "{}this code is for one payment or a fixed amount{}":
    "This code is for one payment or a fixed amount. Use your permanent code, which has no amount.",

  // What a person has typed.
  "{typed} is no sum of money{}": "{typed} is not an amount. Write it like {example}.",
  "{typed} can mean two sums{}":
    "{typed} can mean two sums. Write it without a mark between thousands, like {example}.",
  "{typed}: {currency} has {n} digits behind the point":
    "{typed}: {currency} has {n, plural, =0 {no decimals} one {# decimal} other {# decimals}}.",
  "{}: expected an amount in {currency}": "Write the amount in {currency}.",
  "{}: expected three upper-case letters{}": "A currency has three letters, such as IDR, EUR or USD.",
  "{}amount {}: expected 0 to {} minor units": "That amount is too large.",
  "{}at most 1,000,000,000,000 minor units": "That amount is too large.",
  "{}tariff {field} {}: expected {} to {}": "{field}: that is outside of what is allowed.",
  "{}; shorten it by {n} characters":
    "The text is too long. Shorten it by {n, plural, one {# character} other {# characters}}.",
  "{}text of {} characters: at most {n} are allowed": "The text is too long: at most {n} characters fit.",
  "{}text of {} bytes: at most {} are allowed": "The text is too long.",
  "{}, a control or direction character": "The text has a hidden character. Type it again.",
  "text: say in a few words what happened": "Say in a few words what happened.",
  "phone: expected 6 to 15 digits{}": "A phone number has 6 to 15 digits, perhaps after a +.",
  "{} seats: expected 1 to {n}": "The number of seats must be 1 to {n}.",
  "{} is far from where people drive{}": "That position is far from any road. Are its two numbers swapped?",
  "{}: expected a number from -90 to 90{}": "That is not a position on Earth.",
  "{}: expected a number from -180 to 180": "That is not a position on Earth.",

  // The node itself.
  "this link was used before, or is older than 10 minutes{}":
    "This link was used before, or is older than 10 minutes. Get a new one where you got this one.",
  "this extract cannot be used{}": "This file cannot be used as a map. Choose an extract that ends in .osm.pbf.",
  "the extract did not arrive whole": "The file did not arrive whole. Try again.",
  "another map is being made": "Another map is being made.",
  "this home was copied or rolled back{}":
    "This data was copied or restored from a backup, so it cannot agree to rides.",
};
